import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { exitOnSignal, handleShutdown } from './signals.ts';

test('the first signal stops the job gracefully, and a second one exits the process', async () => {
  for (const [first, second] of [
    ['SIGTERM', 'SIGINT'],
    ['SIGINT', 'SIGINT'],
    ['SIGINT', 'SIGTERM'],
  ] as const) {
    const { own, note, happened } = fakeProcess();
    handleShutdown(own, { stop: (reason) => note('stop', reason), cancel: assert.fail }, null);
    own.emit(first);
    assert.deepEqual(await happened(), [['stop', first]]);
    own.emit(second);
    assert.deepEqual(await happened(), [['exit', 130]]);
  }
});

test('on a cluster, the coordinator exits with status 0 on a signal, leaving the job to its replacement', async () => {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    const { own, happened } = fakeProcess();
    exitOnSignal(own);
    assert.deepEqual(await happened(), []);
    own.emit(signal);
    assert.deepEqual(await happened(), [['exit', 0]]);
  }
});
