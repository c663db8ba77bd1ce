import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { handleShutdown } from './signals.ts';

function anOperator() {
  const { own, note, happened } = fakeProcess();
  const ending = handleShutdown(own, { info: (facts: unknown) => note(facts) });
  ending.signal.addEventListener('abort', () => note('aborted'));
  const lease = { lost: Promise.resolve(), release: () => Promise.resolve().then(() => note('released')) };
  return { ...ending, own, happened, lease };
}

test('an operator that is waiting for the lease exits immediately on SIGTERM', async () => {
  const { own, happened } = anOperator();
  own.emit('SIGTERM');
  assert.deepEqual(await happened(), [[{ reason: 'SIGTERM' }], ['aborted'], ['exit', 0]]);
});

test('on a signal, the active operator stops its work before it releases the lease', async () => {
  for (const reason of ['SIGTERM', 'SIGINT'] as const) {
    const { own, hold, lease, happened } = anOperator();
    hold(lease);
    own.emit(reason);
    assert.deepEqual(await happened(), [[{ reason }], ['aborted'], ['released'], ['exit', 0]]);
  }
});

test('an operator that has lost the lease exits with code 1 without releasing it', async () => {
  const { hold, lease, endWithoutLease, happened } = anOperator();
  hold(lease);
  await endWithoutLease();
  assertMatches(await happened(), [[{ reason: /lease/ }], ['aborted'], ['exit', 1]]);
});
