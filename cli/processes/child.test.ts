import assert from 'node:assert/strict';
import { WriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { finished } from 'node:stream/promises';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { scriptedPrograms } from '../testing/scripted-processes.ts';
import { describeExit, processLostError, startChild } from './child.ts';

const lastWords: readonly { readonly of: string; readonly args: readonly string[]; readonly expected: RegExp }[] = [
  {
    of: 'a process that lacks a package',
    args: ['--input-type=module', '--eval', "import 'no-such-package';"],
    expected: /^Error \[ERR_MODULE_NOT_FOUND\]: Cannot find package 'no-such-package'/,
  },
  {
    of: 'a process with an uncaught error',
    args: ['--eval', "throw new TypeError('three: of them')"],
    expected: /^TypeError: three: of them$/,
  },
  {
    of: 'a process that names no error',
    args: ['--eval', 'for (const i of [1, 2, 3, 4]) console.error(i); process.exitCode = 1'],
    expected: /^2 \/ 3 \/ 4$/,
  },
];

for (const { of, args, expected } of lastWords) {
  test(`a child process's error summary explains why ${of} exited`, async () => {
    const child = startChild({ name: 'child', command: process.execPath, args, env: process.env });
    assert.equal((await child.exited).code, 1);
    assert.match(child.errorSummary(), expected);
  });
}

test('a child process with exit code 137 is reported as killed by SIGKILL', () => {
  const short = 'memory was short';
  for (const [exit, words] of [
    [{ code: 0, signal: null }, 'exited with code 0'],
    [{ code: 128, signal: null }, 'exited with code 128'],
    [{ code: 137, signal: null }, 'was killed by SIGKILL'],
    [{ code: null, signal: 'SIGTERM' }, 'was killed by SIGTERM'],
    [{ code: null, signal: 'SIGKILL', shortMemory: short }, `was killed by SIGKILL: ${short}`],
    [{ code: null, signal: null }, 'could not be started'],
  ] as const) {
    assert.equal(describeExit(exit), words);
  }
  assert.deepEqual(processLostError({ code: 1, signal: null }, 'TrainerLost', 'gone'), {
    code: 'TrainerLost',
    message: 'gone',
  });
  assert.deepEqual(processLostError(null, 'BrokerLost', 'gone').code, 'BrokerLost');
  const lost = processLostError({ code: null, signal: 'SIGKILL', shortMemory: short }, 'TrainerLost', 'gone');
  assert.deepEqual([lost.code, lost.message.startsWith('gone; ')], ['OutOfMemory', true]);
});

const shell = (script: string) => startChild({ name: 'child', command: '/bin/sh', args: ['-c', script], env: {} });

test('force-killing a child process that ignores SIGTERM is not mistaken for an out-of-memory kill', async () => {
  const child = shell("trap '' TERM; echo ready; read -r _");
  await new Promise((resolve) => child.onLine(resolve));
  await child.stop(1);
  assert.deepEqual(child.exit, { code: null, signal: 'SIGKILL', shortMemory: null });
});

test('the last 20 stderr lines of a child process are kept', async () => {
  const numbers = Array.from({ length: 21 }, (_, i) => String(i));
  const child = shell(`printf '%s\\n' ${numbers.join(' ')} >&2`);
  await child.exited;
  assert.deepEqual(child.lastLines(), numbers.slice(1));
});

test('a missing executable is reported as "could not be started"', async () => {
  const child = startChild({ name: 'child', command: '/nowhere/program', args: [], env: {} });
  assert.equal(describeExit(await child.exited), 'could not be started');
});

test("a child process's error summary is the last error line on its stderr", async () => {
  const child = shell("printf '%s\\n' 'Error: tried again' 'RangeError: too long' '  at x' >&2");
  await child.exited;
  assert.equal(child.errorSummary(), 'RangeError: too long');
});

test("a child process's log file includes stderr output written before the file was opened", async (context) => {
  const file = `${await temporaryFolder(context)}/stderr.log`;
  await writeFiles('/', { [file]: 'of the process before\n' });
  const spawned = scriptedPrograms(context, ({ child }) => child.stderr.write('early\n'));
  const ending = context.mock.method(WriteStream.prototype, 'end');
  const child = shell('');
  await turn();
  child.copyStderr(file);
  await spawned[0]?.child.end(1, { stderr: 'late\n' });
  await finished(ending.mock.calls[0]?.this as WriteStream);
  assert.equal(await readFile(file, 'utf8'), 'of the process before\nearly\nlate\n');
});
