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

test('an operator that waits for the lease ends at once on a signal', async () => {
  const { own, happened } = anOperator();
  own.emit('SIGTERM');
  assert.deepEqual(await happened(), [[{ reason: 'SIGTERM' }], ['aborted'], ['exit', 0]]);
});

test('an operator at work stops it before it gives the lease up', async () => {
  for (const reason of ['SIGTERM', 'SIGINT'] as const) {
    const { own, hold, lease, happened } = anOperator();
    hold(lease);
    own.emit(reason);
    assert.deepEqual(await happened(), [[{ reason }], ['aborted'], ['released'], ['exit', 0]]);
  }
});

test('a lease that is lost is left alone, because it may be that of another operator', async () => {
  const { hold, lease, endWithoutLease, happened } = anOperator();
  hold(lease);
  await endWithoutLease();
  assertMatches(await happened(), [[{ reason: /lease/ }], ['aborted'], ['exit', 1]]);
});
