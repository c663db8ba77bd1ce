// Compiles tests, so that no process spends a second on translating TypeScript (docs/adr/0002), and prints the files
// that Node is to run. Where tests start Thaw's programs, they start what users do. `--changed=COMMIT` in front of the
// names leaves out tests that reach no file changed since then.

import { mkdirSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { repositoryRoot } from '../services/setup/locations.mjs';
import { compiledPrograms } from '../services/setup/programs.mjs';
import { changedFiles, testsThatReach } from './changed-tests.mjs';
import { compileModules, compileWhole } from './compile-modules.mjs';
import { testProcesses } from './test-processes.mjs';

const all = path.join(repositoryRoot, '.cache', 'tests');
/** Each run has its own, since another one may be under way. Compiled tests lie in it beside the programs that some start. */
const directory = path.join('.cache', 'tests', String(process.pid));
const dayMilliseconds = 86_400_000;
const [, since] = /^--changed=(.+)$/.exec(process.argv[2] ?? '') ?? [];
const tests = process.argv.slice(since ? 3 : 2).map((source) => {
  return { in: source, out: source.replace(/\.ts$/, '').replaceAll('/', '.') };
});

// esbuild is written in Go, and collects its garbage less often.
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
await compileWhole(
  processes.map((file) => `${file}.js`),
  directory,
);
for (const file of processes) console.log(`${file}.mjs`);

async function chosen() {
  const metafile = await compileModules(tests, path.join(directory, 'each'));
  const { reached, left } = testsThatReach(changedFiles(since), tests, metafile);
  const others = `${left} that are slow or start whole runs are left to \`npm run test:slow\``;
  console.error(`${reached.length} of ${tests.length} test files reach what has changed since ${since}; ${others}`);
  return reached;
}
