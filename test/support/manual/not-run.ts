// The commands of the manual that no scene runs, each with the reason.

export const notRun: Readonly<Record<string, readonly string[]>> = {
  'runs the tests, as .ci/run does': ['npm test'],
};
