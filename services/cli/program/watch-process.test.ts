import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { watchProcess } from './watch-process.ts';

const world = { env: {}, command: './thaw' };

test('an error that nothing catches is printed, and ends the command', async () => {
  const { own, happened } = fakeProcess();
  watchProcess(own, world);
  own.emit('uncaughtException', new ThawError('SetupMissing', 'see `thaw doctor`'));
  assert.deepEqual(await happened(), [
    ['stderr', 'error [SetupMissing] see `./thaw doctor`\n'],
    ['exit', 1],
  ]);
});

test('an output that cannot be written ends the command, unless its reader has seen enough', async () => {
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

test('where a program asks for it, the end of stdin interrupts the command, which does not wait for it', async () => {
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
