import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { checkNode } from './node-version.mjs';
import { announceIfSlow, run, SetupError, timed } from './run.mjs';
import { toolVersion } from './tools.mjs';

const shell = (script: string, options = {}) => run('/bin/sh', ['-c', script], options);

function complaintsOf(context: TestContext): string[] {
  const said: string[] = [];
  context.mock.method(process.stderr, 'write', (text: string) => said.push(text));
  return said;
}

test('setup runs a child program in the given folder and environment and returns only its stdout', async (context) => {
  const cwd = await temporaryFolder(context);
  assert.equal(await shell('echo "$PWD $WORD"; echo aside >&2', { cwd, env: { WORD: 'here' } }), `${cwd} here\n`);
});

test('the error for a failed program shows the first ten and last ten lines of stderr', async () => {
  const numbers = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => from + i);
  for (const [count, shown] of [
    [20, numbers(1, 20)],
    [21, [...numbers(1, 10), '…', ...numbers(12, 21)]],
  ] as const) {
    await assert.rejects(shell(`printf '%s\\n' ${numbers(1, count).join(' ')} >&2; exit 3`), {
      message: ['/bin/sh -c failed (exit 3):', ...shown].join('\n'),
    });
  }
});

test("the error for a missing program names the program's path, unless a custom message is given", async () => {
  await assert.rejects(run('/nowhere/pip', []), { message: /^\/nowhere\/pip could not be started: .*ENOENT/ });
  await assert.rejects(run('/nowhere/pip', [], { missing: 'install it' }), new SetupError('install it'));
});

test('a program that exceeds its timeout is terminated with its child processes', async () => {
  await assert.rejects(shell('sleep 30; exit 0', { secondsMax: 0.02 }), {
    message: /^\/bin\/sh -c failed \(SIGTERM\)/,
  });
});

test('exit and signal handlers are installed only while child programs are running', async () => {
  const counts = () => ['exit', 'SIGHUP'].map((name) => process.listenerCount(name));
  const [exit = 0, hangUp = 0] = counts();
  const both = Promise.all([shell(':'), shell(':')]);
  assert.deepEqual(counts(), [exit + 1, Math.max(1, hangUp)]);
  await both;
  assert.deepEqual(counts(), [exit, hangUp]);
});

test('a setup step prints its name, and then its duration', async (context) => {
  const said = complaintsOf(context);
  let now = 500;
  context.mock.method(performance, 'now', () => now);
  await timed('ffmpeg', async () => {
    await Promise.resolve();
    now = 2800;
  });
  assert.deepEqual(said, ['thaw setup: ffmpeg …\n', 'thaw setup: ffmpeg: done in 2.3 s\n']);
});

test('setup announces a slow step after three seconds, and prints nothing for a faster step', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const said = complaintsOf(context);
  await announceIfSlow('quick', async () => context.mock.timers.tick(2999));
  await announceIfSlow('slow', async () => context.mock.timers.tick(3000));
  assert.deepEqual(
    said.filter((text) => text.startsWith('thaw')),
    ['thaw setup: slow …\n'],
  );
});

test("setup reads a tool's version from the first non-empty line of the tool's output", async () => {
  assert.equal(await toolVersion({ command: '/bin/sh', args: ['-c', 'echo; echo 10.2; echo more'] }, {}), '10.2');
  assert.equal(await toolVersion({ command: '/nowhere/npm', args: [] }, {}), null);
});

test('setup requires Node 20.19 or later', () => {
  for (const version of ['20.19.0', '20.100.1', '21.0.0']) assert.doesNotThrow(() => checkNode(version));
  for (const version of ['20.18.9', '20.2.0', '19.20.0']) {
    assert.throws(() => checkNode(version), { message: new RegExp(`^found Node ${version}; Thaw needs 20.19 or`) });
  }
});
