import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { reportEnd, reportError } from './ending.ts';

test("a finished coordinator prints the job's outcome and exits with the matching status", async () => {
  for (const [phase, failure, status, complaints] of [
    ['Succeeded', null, 0, []],
    ['Cancelled', null, 130, []],
    ['Failed', { code: 'BrokerLost', message: 'away' }, 1, [['stderr', 'error [BrokerLost] away\n']]],
  ] as const) {
    const { own, happened } = fakeProcess();
    const state = { phase, failure, step: 7 };
    assert.equal(reportEnd(own, state), status);
    assert.deepEqual(await happened(), [
      ['stdout', `${JSON.stringify({ ended: { phase, failure } })}\n`],
      ...complaints,
    ]);
  }
});

test('an error is reported to the launcher and to the user', async () => {
  for (const [thrown, code, status] of [
    [new ThawError('JobInvalid', 'why'), 'JobInvalid', 1],
    [new ThawError('Cancelled', 'why'), 'Cancelled', 130],
    [new TypeError('why'), 'Internal', 1],
  ] as const) {
    const { own, happened } = fakeProcess();
    assert.equal(reportError(own, thrown), status);
    assert.deepEqual(await happened(), [
      ['stdout', `{"ready":false,"code":"${code}","message":"why"}\n`],
      ['stderr', `error [${code}] why\n`],
    ]);
  }
});
