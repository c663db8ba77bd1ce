import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { fakeTrainerProcess } from '../testing/fake-trainer-process.ts';
import { type ShutdownOptions, shutDownAfter } from './shutdown.ts';

const log = createLogger({ name: 'test', level: 'silent' });

function ended(context: TestContext, outcome: string | Error, given: Partial<ShutdownOptions> = {}) {
  const played = fakeTrainerProcess(context);
  const { own, link, note } = played;
  const training = typeof outcome === 'string' ? Promise.resolve(outcome) : Promise.reject(outcome);
  const ending = {
    link,
    log,
    isReplaced: false,
    isLeaving: () => false,
    yieldProcessor: () => note('yield'),
    ...given,
  };
  void shutDownAfter(own, training, ending).then(own.exit);
  return played;
}

test('a trainer that is removed from a running job lowers its CPU priority while shutting down', async (context) => {
  assert.deepEqual(await ended(context, 'Succeeded').happened(), [['closed'], ['exit', 0]]);
  assert.deepEqual(await ended(context, 'Released').happened(), [['yield'], ['closed'], ['exit', 0]]);
});

test('on a cluster, a finished trainer waits a limited time for its pod to be deleted', async (context) => {
  for (const [outcome, milliseconds] of [
    ['Released', 60_000],
    ['Succeeded', 24 * 3_600_000],
  ] as const) {
    const { happened, within } = ended(context, outcome, { isReplaced: true });
    assert.deepEqual((await happened()).at(-1), ['closed']);
    assert.deepEqual([await within(milliseconds - 1), await within(1)], [[], [['exit', 0]]]);
  }
});

test('a trainer pod that is idle after a successful job exits with status 0 on SIGTERM or SIGINT', async (context) => {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    const { own, happened } = ended(context, 'Succeeded', { isReplaced: true });
    await happened();
    own.emit(signal);
    assert.deepEqual(await happened(), [['exit', 0]]);
  }
  const { happened } = ended(context, 'Succeeded', { isReplaced: true, isLeaving: () => true });
  assert.deepEqual(await happened(), [['closed'], ['exit', 0]]);
});

test('a failing trainer reports its error on stderr and to the coordinator', async (context) => {
  const moment = { stage: 0, step: 12, tensor: 'head/kernel' };
  for (const [thrown, code, known] of [
    [new ThawError('DataInvalid', 'why', { data: { ...moment, other: 1 } }), 'DataInvalid', moment],
    [new ThawError('DataInvalid', 'why', { data: { stage: 'head', step: 'last', tensor: 3 } }), 'DataInvalid', {}],
    [new TypeError('why'), 'Internal', {}],
  ] as const) {
    assert.deepEqual(await ended(context, thrown, { isReplaced: true }).happened(), [
      ['stderr', `error [${code}] why\n`],
      ['send', { failure: { code, message: 'why', ...known } }],
      ['closed'],
      ['exit', 1],
    ]);
  }
});
