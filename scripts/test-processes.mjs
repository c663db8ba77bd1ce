// Groups test files into processes. Starting Node and loading a package's modules takes longer than most unit tests.

/**
 * The preamble of each process's module. Node would run the first suite while others are still changing global state as
 * they load (by opening an engine, for example), so each suite waits until all are loaded. Forked processes must not
 * inherit Node's options, because V8 discards a program's code cache if the flags differ.
 */
const preamble = `import { suite as ofNode } from 'node:test';
process.execArgv = [];
const loading = [];
const suite = (name, load) => ofNode(name, () => {
  const own = load();
  loading.push(own);
  return own.finally(() => Promise.allSettled(loading));
});`;

/** Folders that take as long as the rest of their package. Separate processes stay far below the hang timeout. */
const heavyFolders = ['cli/commands'];

/**
 * Tests under `test/` start programs and load engines, so each file gets its own process. Unit tests share one process
 * per package, with one suite per file so that hooks apply only to that file's tests.
 * @param {{ in: string }[]} tests source paths, relative to the checkout
 * @returns {Map<string, string>} the source of each process's module in .cache/tests/RUN, by package or file
 */
export function testProcesses(tests) {
  /** @type {Map<string, string[]>} */
  const processes = new Map();
  for (const { in: source } of tests) {
    const folder = heavyFolders.find((heavy) => source.startsWith(`${heavy}/`));
    const own = source.startsWith('cli/') ? 'cli' : source.split('/').slice(0, 2).join('/');
    const shared = source.startsWith('test/') ? source : (folder ?? own);
    const suites = processes.get(shared) ?? [preamble];
    suites.push(`suite('${source}', () => import('../../../${source}'));`);
    processes.set(shared, suites);
  }
  return new Map([...processes].map(([shared, suites]) => [shared, `${suites.join('\n')}\n`]));
}
