import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { compiledProgram } from '../../test/support/compiled-program.ts';
import { watchProcess } from './watch-process.ts';

const world = { env: {}, command: './thaw' };

it('an uncaught exception is printed and ends the command with status 1', async () => {
  const { own, happened } = fakeProcess();
  watchProcess(own, world);
  own.emit('uncaughtException', new ThawError('SetupMissing', 'see `thaw doctor`'));
  assert.deepEqual(await happened(), [
    ['stderr', 'error [SetupMissing] see `./thaw doctor`\n'],
    ['exit', 1],
  ]);
});

it('a write error on stdout or stderr ends the command, except for EPIPE', async () => {
  for (const output of ['stdout', 'stderr'] as const) {
    const { own, happened } = fakeProcess();
    watchProcess(own, world);
    own[output].emit('error', { code: 'EPIPE' });
    assert.deepEqual(await happened(), []);
    own[output].emit('error', { code: 'ENOSPC', message: 'full' });
    const text = 'error [StorageFailed] the output could not be written: full\n';
    assert.deepEqual(await happened(), [
      ['stderr', text],
      ['exit', 1],
    ]);
  }
});

it('with THAW_ENDS_WITH_STDIN=1, closing stdin interrupts the CLI with SIGINT', async () => {
  for (const [THAW_ENDS_WITH_STDIN, expected] of [
    ['1', [['unref'], ['kill', 7, 'SIGINT']]],
    ['0', []],
    [undefined, []],
  ] as const) {
    const { own, stdin, note, happened } = fakeProcess({ pid: 7 });
    Object.assign(own, { kill: (...given: unknown[]) => note('kill', ...given) });
    Object.assign(stdin, { unref: () => note('unref') });
    watchProcess(own, { ...world, env: { THAW_ENDS_WITH_STDIN } });
    assert.equal(stdin.readableFlowing, expected.length > 0 || null);
    await once(stdin.destroy(), 'close');
    assert.deepEqual(await happened(), expected);
  }
});

const main = await compiledProgram('cli');

/** Runs it with nobody reading the named output. */
async function unread(
  output: 'stdout' | 'stderr',
  args: readonly string[],
): Promise<{ status: number | null; said: string }> {
  const child = spawn(process.execPath, [main, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  child[output].destroy();
  let said = '';
  const other = output === 'stdout' ? child.stderr : child.stdout;
  other.setEncoding('utf8').on('data', (text: string) => {
    said += text;
  });
  const status = await new Promise<number | null>((resolve) => child.once('close', resolve));
  return { status, said };
}

it('the CLI exits quietly with its normal status if its output pipe is closed', async () => {
  assert.deepEqual(await unread('stdout', ['schema']), { status: 0, said: '' });
  assert.deepEqual(await unread('stderr', ['validate', '/nowhere/job.yaml']), { status: 1, said: '' });
});

it('the CLI fails with StorageFailed if stdout is a full device', {
  skip: existsSync('/dev/full') ? false : 'there is no /dev/full',
}, async () => {
  const command = `exec "$@" > /dev/full`;
  const child = spawn('/bin/sh', ['-c', command, 'sh', process.execPath, main, 'schema'], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said += text;
  });
  const status = await new Promise<number | null>((resolve) => child.once('close', resolve));
  assert.equal(status, 1);
  assert.match(said, /^error \[StorageFailed\] .*output.*no space left/);
});
