import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { type ActivitySeconds, activitySecondsOf } from '@thaw/results/activities.ts';
import { incarnationOf } from '../testing/builders.ts';
import { training } from '../testing/driver-actions.ts';
import { activityLedger } from './activity-ledger.ts';
import { aWorld } from './testing/a-world.ts';

const { state } = training(2);
const [first, second, stranger] = [incarnationOf(0), incarnationOf(1), incarnationOf(9)];
const only = (seconds: Partial<ActivitySeconds>) => activitySecondsOf((activity) => seconds[activity] ?? 0);
const aLedger = () => activityLedger({ members: [] }, 1000);

it("the job's time breakdown averages the time per activity over the trainers", () => {
  const ledger = aLedger();
  ledger.observe(state, first, { steps: 2 });
  ledger.observe(state, first, { steps: 6, exchange: 1, startup: 50 });
  ledger.observe(state, second, { steps: 4, exchange: 3 });
  assert.deepEqual(ledger.advance(state, 11_000), only({ steps: 5, exchange: 2, startup: 3 }));
});

it("the job's time breakdown ignores a trainer's out-of-order and NaN time reports", () => {
  const ledger = aLedger();
  for (const steps of [6, 2, Number.NaN, 8]) ledger.observe(state, first, { steps });
  assert.equal(ledger.advance(state, 11_000).steps, 4);
});

it("the job's time breakdown includes a trainer's time only while that trainer is part of the job", () => {
  const ledger = aLedger();
  ledger.observe(state, stranger, { features: 4 });
  ledger.observe({ generation: null }, first, { features: 4 });
  ledger.observe(state, first, { features: 6 });
  assert.equal(ledger.advance(state, 11_000).features, 1);
});

it("the job's time breakdown excludes time while the job is suspended or finished", () => {
  const ledger = aLedger();
  ledger.advance({ phase: 'Gathering' }, 2000);
  ledger.advance({ phase: 'Suspended' }, 60_000);
  ledger.advance({ phase: 'Exporting' }, 62_000);
  assert.deepEqual(ledger.advance({ phase: 'Succeeded' }, 70_000), only({ startup: 1, export: 2 }));
});

it("the job's time breakdown has no negative entry if a trainer reports more time than has elapsed", () => {
  const ledger = aLedger();
  ledger.observe(state, first, { steps: 6 });
  assert.deepEqual(ledger.advance(state, 2000), only({ steps: 3 }));
  assert.deepEqual(ledger.advance(state, 5000), only({ steps: 3, startup: 1 }));
});

it('time per activity is not counted twice after a coordinator failover', () => {
  const ledger = activityLedger({ ...state, activitySeconds: only({ steps: 100, startup: 5 }) }, 0);
  for (const steps of [100, 104]) ledger.observe(state, first, { steps });
  assert.deepEqual(ledger.advance(state, 3000), only({ steps: 102, startup: 6 }));
});

it('the job state includes the time that trainers spent on training steps and on evaluation', async () => {
  const { coordinator } = aWorld({ ...state, outbox: [] }, { startedAt: -10_000 });
  const say = (message: object) => coordinator.message(first, message as TrainerMessage__Output);
  say({ heartbeat: { phase: 'compute', ticks: 1, step: 0, activitySeconds: {} } });
  say({ heartbeat: { phase: 'compute', ticks: 1, step: 0, activitySeconds: { steps: 4 } } });
  say({ report: { revision: 0, activitySeconds: { evaluation: 2 } } });
  coordinator.post({ kind: 'cancel', reason: 'seen enough' });
  assert.deepEqual((await coordinator.run()).activitySeconds, only({ steps: 2, evaluation: 1, startup: 7 }));
});
