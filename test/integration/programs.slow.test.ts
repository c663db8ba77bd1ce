// The compiled programs follow their sources, and a run keeps those that it was started with.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { rm, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { aMachine, type Machine } from '../support/set-up-machine.ts';

const programs = (machine: Machine): string => path.join(machine.root, '.cache', 'programs');

/** Compiles what has changed, in a process of its own, and starts the command line. */
function runCompiled(machine: Machine): string {
  const setUp = pathToFileURL(path.join(machine.root, 'packages', 'setup', 'set-up.mjs')).href;
  const code = `await (await import(${JSON.stringify(setUp)})).compileChangedPrograms()`;
  execFileSync(process.execPath, ['--input-type=module', '--eval', code]);
  return execFileSync(process.execPath, [path.join(programs(machine), 'cli.cjs')], { encoding: 'utf8' });
}

/** One for every state of the sources. */
function folders(machine: Machine): string[] {
  return readdirSync(programs(machine)).filter((name) => /^[0-9a-f]+$/.test(name));
}

async function machineFor(t: { after(cleanUp: () => Promise<void>): void }): Promise<Machine> {
  const machine = await aMachine();
  t.after(machine.remove);
  return machine;
}

it('setup recompiles the CLI after a source change without deleting the previous build', async (t) => {
  const machine = await machineFor(t);
  assert.equal(runCompiled(machine), 'started\n');
  const [first] = folders(machine);
  await writeFile(path.join(machine.root, 'main.ts'), "console.log('started anew');");
  assert.equal(runCompiled(machine), 'started anew\n');
  assert.equal(folders(machine).length, 2);
  const before = path.join(programs(machine), String(first), 'cli.cjs');
  assert.equal(execFileSync(process.execPath, [before], { encoding: 'utf8' }), 'started\n');
});

it('setup creates no new CLI build if only the timestamp of a source file changed', async (t) => {
  const machine = await machineFor(t);
  runCompiled(machine);
  await utimes(path.join(machine.root, 'main.ts'), 1, 1);
  assert.equal(runCompiled(machine), 'started\n');
  assert.equal(folders(machine).length, 1);
});

it('import.meta.url in the compiled CLI is the URL of the original source file', async (t) => {
  const machine = await machineFor(t);
  const source = path.join(machine.root, 'main.ts');
  const address = ['import', 'meta', 'url'].join('.'); // in one piece it would be this test's own
  await writeFile(source, `const from: string = ${address};\nconsole.log(from);`);
  assert.equal(fileURLToPath(runCompiled(machine).trim()), source);
});

it('a stack trace from the compiled CLI refers to the original source file', async (t) => {
  const machine = await machineFor(t);
  const source = path.join(machine.root, 'main.ts');
  await writeFile(
    source,
    "type Unused = string;\n\nfunction fails(): void {\n  throw new Error('a defect');\n}\nfails();",
  );
  assert.throws(
    () => runCompiled(machine),
    (thrown: Error) => thrown.message.includes(`a defect\n    at fails (${source}:4:9)`),
  );
});

it('a compile error in the CLI sources leaves the previous build usable', async (t) => {
  const machine = await machineFor(t);
  runCompiled(machine);
  await writeFile(path.join(machine.root, 'main.ts'), 'const = 1');
  assert.throws(() => runCompiled(machine), /main\.ts:1:6: ERROR: Expected identifier/);
  assert.equal(
    execFileSync(process.execPath, [path.join(programs(machine), 'cli.cjs')], { encoding: 'utf8' }),
    'started\n',
  );
  await rm(path.join(machine.root, 'main.ts'));
  assert.throws(() => runCompiled(machine), /Could not resolve "\.\/main\.ts"/);
});
