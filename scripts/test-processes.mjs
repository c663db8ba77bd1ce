// Which tests share a process. Starting Node and loading a package's modules takes longer than most tests beside the
// code do.

/**
 * How the module of a process begins. Node loads all suites at once and would run the first as soon as it is loaded, while
 * others still change the process at their top level, as by opening an engine. So each waits until all are loaded.
 * What a test forks is not to inherit Node's options: under other flags than a user's, V8 drops the code that it has
 * kept of a program.
 */
const opening = `import { suite as ofNode } from 'node:test';
process.execArgv = [];
const loading = [];
const suite = (name, load) => ofNode(name, () => {
  const own = load();
  loading.push(own);
  return own.finally(() => Promise.allSettled(loading));
});`;

/**
 * Tests below `test/` start programs and load engines: each file has a process of its own. Those beside the code share
 * one by package. In it each file is a suite, so that its hooks are run for its own tests alone.
 * @param {readonly { readonly in: string }[]} tests sources, from the root of the checkout
 * @returns {Map<string, string>} what each process runs, as the text of a module in .cache/tests/RUN, by the package or file
 */
export function testProcesses(tests) {
  /** @type {Map<string, string[]>} */
  const processes = new Map();
  for (const { in: source } of tests) {
    const shared = source.startsWith('test/') ? source : source.split('/').slice(0, 2).join('/');
    const suites = processes.get(shared) ?? [opening];
    suites.push(`suite('${source}', () => import('../../../${source}'));`);
    processes.set(shared, suites);
  }
  return new Map([...processes].map(([shared, suites]) => [shared, `${suites.join('\n')}\n`]));
}
