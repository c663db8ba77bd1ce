// What the loop hands to its ports, and what it makes of their answers.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { aCheckpointReport, aHello, aPlan, aReady, aStage, incarnationOf, JobDriver } from '../testing/builders.ts';
import { training } from '../testing/driver-actions.ts';
import type { Coordinator } from './coordinator.ts';
import type { CoordinatorPorts } from './ports.ts';
import { aWorld, settled } from './testing/a-world.ts';

const bad = (id: string) => ({ split: 'train', id, reason: 'torn' });

/** Runs a coordinator, to which the first trainer reports each of these things in a turn of its own, and cancels its job. */
async function afterMessages(coordinator: Coordinator, ...messages: readonly object[]) {
  const run = coordinator.run();
  for (const message of messages) {
    coordinator.message(incarnationOf(0), message as TrainerMessage__Output);
    await settled();
  }
  const { state } = coordinator;
  coordinator.post({ kind: 'cancel', reason: 'seen enough' });
  await run;
  return state;
}

it('a bad sample recorded in a cached stage is not counted again when a trainer reports it', async () => {
  const planOf = (steps: number) =>
    aPlan({ replicas: 1, stages: [aStage(), aStage({ facts: `${steps} steps`, epochFacts: 'epochs', steps })] });
  const [first, shorter] = new JobDriver(planOf(8)).gather(1).runToEnd().cachedStages();
  assert.ok(first && shorter);
  const find: CoordinatorPorts['stages']['find'] = async ({ next, nextEpochs }) => ({
    results: next([]) === first.key ? [first] : [],
    ...(nextEpochs([first]) === shorter.record.epochsKey && { shorter }),
    badSamples: [bad('a'), bad('b')],
  });
  const { coordinator } = aWorld(new JobDriver(planOf(16)).state, { stages: { find, keep: async () => undefined } });
  const said = [{ hello: aHello(0) }, { ready: aReady() }, { badSamples: { samples: [bad('a')] } }];
  const { directive, badSamples } = await afterMessages(coordinator, ...said);
  assert.deepEqual(
    [directive?.work.kind === 'train' && directive.work.train.firstStep, badSamples.counts.train],
    [17, 2],
  );
});

it('a job with a chosen head is planned again, once', async () => {
  const head = { cut: 'early', pooling: 'mean', samples: 1, candidates: [] } as const;
  let calls = 0;
  const replan: CoordinatorPorts['replan'] = ({ cut }) => ({ costNote: cut, stageGpuBytes: [++calls] });
  const { coordinator, journal } = aWorld({ ...new JobDriver(aPlan()).state, head }, { replan });
  const { plan } = await afterMessages(coordinator, { hello: aHello(0) }, { ready: aReady() });
  assert.deepEqual([plan.costNote, plan.stageGpuBytes, journal.includes('stream jobReplanned')], ['early', [1], true]);
});

it('a stored checkpoint records the unreadable samples that trainers have reported', async () => {
  const { state } = training(1);
  const kept: unknown[] = [];
  const keep: CoordinatorPorts['checkpoints']['keep'] = async ({ step }, badSamples) =>
    `sha256:${kept.push([step, badSamples])}`;
  const { coordinator } = aWorld(state, { checkpoints: { keep } });
  await afterMessages(
    coordinator,
    { badSamples: { samples: [bad('a')] } },
    { checkpointTaken: aCheckpointReport(state, { step: 2, member: 0 }) },
  );
  assert.deepEqual(kept, [[2, [bad('a')]]]);
});

it("losing all trainers does not reset the job's requested trainer count or its list of bad samples", async () => {
  const { coordinator } = aWorld({ ...training(1).state, wanted: 3 });
  const said = [{ badSamples: { samples: [bad('a')] } }, { goodbye: { reason: 'killed' } }];
  const { resumed, wanted, badSamples } = await afterMessages(coordinator, ...said);
  assert.deepEqual([resumed.times, wanted, badSamples.listed], [1, 3, [bad('a')]]);
});

it('a trainer that asks to leave is sent a release command with the reason', async () => {
  const state = { ...training(2).state, term: 3 };
  const sent: unknown[] = [];
  const quiet = { disconnect: () => undefined, refuse: () => undefined, open: () => 0, closeAll: () => undefined };
  const send = (to: string, message: object) => to === incarnationOf(0) && sent.push(message);
  await afterMessages(aWorld(state, { sessions: { ...quiet, send } }).coordinator, { leaving: { reason: 'SIGTERM' } });
  const finish = { outcome: 'Released', reason: 'SIGTERM' };
  assert.deepEqual(sent, [{ directive: { term: 3, revision: state.directivesIssued + 1, finish } }]);
});

it('the coordinator records the number and total duration of job state writes', async () => {
  let now = 100_000;
  const save = async (): Promise<void> => {
    now += 250;
  };
  const { coordinator } = aWorld(new JobDriver(aPlan()).state, {
    clock: { monotonic: () => now, wall: () => 0 },
    store: { save },
  });
  await afterMessages(coordinator, {}, { goodbye: { reason: 'a stranger' } });
  assert.deepEqual([coordinator.stateWrites, coordinator.stateWriteSeconds], [2, 0.5]);
});

it('a job without coordinator failover fails with BrokerLost if its state cannot be written to the broker', async () => {
  const store = { save: () => Promise.reject(new ThawError('BrokerLost', 'no answer')) };
  const { failure } = await aWorld(new JobDriver(aPlan()).state, { store }).coordinator.run();
  assert.deepEqual([failure?.code, failure?.message], ['BrokerLost', 'no answer']);
});
