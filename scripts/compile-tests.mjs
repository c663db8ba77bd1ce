// Precompiles tests, which saves each process a second of transpiling (docs/adr/0002), and prints the files for Node to
// run. Tests start the same compiled programs as users. `--changed=COMMIT` before the file names skips tests that
// import no file changed since that commit.

import { mkdirSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { compiledPrograms } from '../packages/setup/programs.mjs';
import { affectedTests, changedFiles } from './changed-tests.mjs';
import { compileModules, compileStandalone } from './compile-modules.mjs';
import { testProcesses } from './test-processes.mjs';

const all = path.join(repositoryRoot, '.cache', 'tests');
/**
 * One directory per test run, because runs may be concurrent. It contains the compiled tests and links to the programs.
 */
const directory = path.join('.cache', 'tests', String(process.pid));
const dayMilliseconds = 86_400_000;
const [, since] = /^--changed=(.+)$/.exec(process.argv[2] ?? '') ?? [];
const tests = process.argv.slice(since ? 3 : 2).map((source) => {
  return { in: source, out: source.replace(/\.ts$/, '').replaceAll('/', '.') };
});

// Makes esbuild, a Go program, collect garbage less often.
process.env.GOGC ??= '400';
mkdirSync(all, { recursive: true });
for (const name of readdirSync(all)) {
  // Another run may just have removed a folder of its own.
  const isOld = statSync(path.join(all, name), { throwIfNoEntry: false })?.mtimeMs < Date.now() - dayMilliseconds;
  if (isOld || name === String(process.pid)) rmSync(path.join(all, name), { recursive: true, force: true });
}
mkdirSync(path.join(repositoryRoot, directory));
const { folder, names } = compiledPrograms();
for (const name of names) {
  symlinkSync(path.join(folder, `${name}.cjs`), path.join(repositoryRoot, directory, `${name}.cjs`));
}
/** Node runs files in the order of their names, and names the file of a process that hangs. */
const processes = [...testProcesses(since ? await chosen() : tests)].map(([shared, text], i) => {
  const name = shared.replace(/\.test\.ts$/, '').replaceAll('/', '.');
  const file = path.join(directory, `process-${String(i).padStart(3, '0')}.${name}`);
  writeFileSync(path.join(repositoryRoot, `${file}.js`), text);
  return file;
});
await compileStandalone(
  [...processes.map((file) => `${file}.js`), { in: 'test/support/job-host/main.ts', out: 'job-host' }],
  directory,
);
for (const file of processes) console.log(`${file}.mjs`);

async function chosen() {
  const metafile = await compileModules(tests, path.join(directory, 'each'));
  const { reached, left } = affectedTests(changedFiles(since), tests, metafile);
  const others = `${left} slow or end-to-end files are left to \`npm run test:all\``;
  console.error(`${reached.length} of ${tests.length} test files are affected by changes since ${since}; ${others}`);
  return reached;
}
