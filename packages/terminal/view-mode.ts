// Selects a run's view. The live view needs an interactive terminal. Pipes, CI systems and dumb terminals get plain
// lines.

export type ViewMode = 'live' | 'plain' | 'json';

export interface ViewEnvironment {
  /** Whether the command line asks for JSON. */
  readonly json: boolean;
  /** Whether stderr, where progress is shown, is a terminal. A piped stdout gets the result and nothing else. */
  readonly isTerminal: boolean;
  readonly env: NodeJS.ProcessEnv;
}

export function viewMode({ json, isTerminal, env }: ViewEnvironment): ViewMode {
  if (json) return 'json';
  const inCi = env.CI !== undefined && !['', '0', 'false'].includes(env.CI);
  return isTerminal && !inCi && env.TERM !== 'dumb' ? 'live' : 'plain';
}

/** Whether a stream is a color terminal, and neither NO_COLOR nor TERM=dumb is set. */
export function supportsColor(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY === true && stream.hasColors();
}
