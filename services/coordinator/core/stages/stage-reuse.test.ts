import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { aHello, aPlan, aReady, aStage, incarnationOf, JobDriver, type Script } from '../../testing/builders.ts';
import { assertIgnored } from '../../testing/driver-actions.ts';
import type { JobState, StageResult } from '../state/state.ts';
import { nextKey } from './stage-reuse.ts';

const facts = (digit: string): string => `sha256:${digit.repeat(64)}`;

const stages = [
  aStage({ facts: facts('a') }),
  aStage({ name: 'block', facts: facts('b'), onEnter: 'restoreBest' }),
  aStage({ name: 'all', facts: facts('c'), onEnter: 'continue' }),
];
const plan = aPlan({ stages });

/** The best epochs are 0, 3 and 4; each stage has two. */
const script: Script = [6, 5, 7, 8, 9, 7];

const fresh = new JobDriver(plan).gather(2).runToEnd(script);
const kept = fresh.cachedStages();

const stateOf = (epoch: number): string => `sha256:${epoch.toString(16).padStart(64, 'e')}`;

describe('a job whose first stages are cached', () => {
  for (const { reused, epoch, restored } of [
    // The first stage's best state is not its last one; the second stage asks for the best.
    { reused: 1, epoch: 2, restored: stateOf(0) },
    // The third stage continues from the last state of the second one, which the new job's trainers do not hold.
    { reused: 2, epoch: 4, restored: stateOf(3) },
  ]) {
    it(`skips ${reused} cached stages and ends with the same result as a run without the cache`, () => {
      const play = new JobDriver(plan, kept.slice(0, reused)).gather(2);
      assert.deepEqual(play.work('train').train, {
        stage: reused,
        epoch,
        firstStep: 8 * reused + 1,
        lastStep: 8 * reused + 4,
        stageFirstStep: 8 * reused + 1,
        restoreDigest: restored,
        resetOptimizer: true,
        epochFirstStep: 8 * reused + 1,
        priorSums: null,
        checkpointMember: 0,
        transfer: null,
        restoring: [],
      });
      assert.equal(play.kinds().filter((kind) => kind === 'stageReused').length, reused);
      assert.equal(play.kinds().filter((kind) => kind === 'stageStarted').length, 1);
      play.runToEnd(script);
      assert.deepEqual(outcome(play.state), outcome(fresh.state));
      assert.deepEqual(
        play.cachedStages().map(({ key }) => key),
        kept.slice(reused).map(({ key }) => key),
      );
    });
  }

  for (const { weights, restored } of [
    { weights: 'best', restored: stateOf(4) },
    { weights: 'last', restored: stateOf(5) },
  ] as const) {
    it(`tests the ${weights} weights immediately if all stages are cached`, () => {
      const play = new JobDriver(aPlan({ stages, weights }), kept).gather(2);
      const work = play.work('evaluate');
      assert.deepEqual([work.split, work.stage, work.epoch, work.restoreDigest], ['test', 2, 5, restored]);
      play.reportAll(script);
      assert.equal(play.state.phase, 'Exporting');
      assert.deepEqual(play.cachedStages(), []);
    });
  }

  it('logs each reused stage with its metrics, its training time and the job that trained it', () => {
    const play = new JobDriver(aPlan({ name: 'fork', stages }), kept.slice(0, 1)).gather(2);
    const event = play.state.outbox.find(({ entry }) => entry.kind === 'stageReused');
    assert.deepEqual(event?.entry, {
      kind: 'stageReused',
      stage: 0,
      name: 'head',
      job: 'digits',
      uid: '01TEST',
      trainedAt: new Date(fresh.state.stages[0]?.endedAt ?? 0).toISOString(),
      epochs: 2,
      lastEpoch: 1,
      steps: 8,
      reason: 'all 8 steps are done',
      bestEpoch: 0,
      bestValue: 0.6,
      validation: fresh.state.stages[0]?.epochs[0]?.validation,
      seconds: 11,
    });
    const [stage] = play.state.stages;
    assert.deepEqual(stage?.reused, { job: 'digits', uid: '01TEST' });
    assert.equal(stage?.endedAt, fresh.state.stages[0]?.endedAt);
  });

  it("looks up the next stage under a key that depends on the previous stage's result", () => {
    const [first, second] = kept as [StageResult, StageResult];
    const key = keyAfter(first);
    const { record, latestState } = first;
    const others: StageResult[] = [
      { ...first, latestState: { ...latestState, digest: second.latestState.digest } },
      { ...first, latestState: { ...latestState, epoch: latestState.epoch + 1 } },
      { ...first, record: { ...record, steps: record.steps + 1 } },
      { ...first, record: { ...record, best: second.record.best } },
    ];
    assert.equal(keyAfter(first), key);
    assert.equal(new Set([key, ...others.map(keyAfter)]).size, 5);
  });
});

describe("a stage's cache key", () => {
  const before = keyOf(plan);
  const artifacts = plan.artifacts;
  const inside: readonly (readonly [string, JobPlan])[] = [
    ['the job settings', { ...plan, facts: facts('d') }],
    ['the samples', { ...plan, dataDigest: facts('d') }],
    ['the graph', { ...plan, artifacts: { ...artifacts, graph: facts('d') } }],
    ['the pretrained weights', { ...plan, artifacts: { ...artifacts, weights: [facts('d')] } }],
    ['the stage settings', { ...plan, stages: [aStage({ facts: facts('d') })] }],
  ];
  for (const [what, changed] of inside) {
    it(`changes with ${what}`, () => {
      assert.notEqual(keyOf(changed), before);
      assert.equal(new JobDriver(changed, kept).gather(2).work('train').train.stage, 0);
    });
  }

  const outside: readonly (readonly [string, JobPlan])[] = [
    ['the job name', { ...plan, name: 'other' }],
    ['the number of trainers', { ...plan, replicas: 1 }],
    ['the choice of best or last weights for export', { ...plan, weights: 'last' }],
    ["a stage's name", { ...plan, stages: stages.map((stage) => ({ ...stage, name: `${stage.name}-2` })) }],
    ['the location of the dataset', { ...plan, artifacts: { ...artifacts, dataRoot: '/elsewhere' } }],
  ];
  for (const [what, changed] of outside) {
    it(`does not change with ${what}`, () => {
      assert.equal(keyOf(changed), before);
      assert.equal(new JobDriver(changed, kept).gather(changed.replicas).work('evaluate').split, 'test');
    });
  }

  it('does not change if later stages are removed from the job', () => {
    const ready = (probeDigest: string, ...stageProbeDigests: string[]) => aReady({ probeDigest, stageProbeDigests });
    const key = keyOf(plan, ready('whole', 'head', 'block', 'all'));
    assert.equal(keyOf(aPlan({ stages: stages.slice(0, 1) }), ready('other', 'head')), key);
    assert.notEqual(keyOf(plan, ready('whole', 'other', 'block', 'all')), key);
    assert.notEqual(keyOf(plan, aReady({ probeDigest: 'other' })), keyOf(plan));
  });

  it('changes with the engine or device', () => {
    const engineClass = { engine: 'cpu', version: '2', device: 'cpu', cpuFeatures: 'avx2', threads: 1, gpu: '' };
    assert.notEqual(keyOf(plan, aReady({ engineClass })), before);
  });
});

describe('a job that uses the stage cache', () => {
  const bad = (id: string) => ({ split: 'train', id, reason: 'truncated' });

  it('starts training only after the cache lookup, and ignores a duplicate lookup result', () => {
    const play = new JobDriver(plan, null).gather(2);
    assert.deepEqual([play.state.phase, play.kind()], ['Gathering', undefined]);
    assert.match(play.state.reason, /cached stages/);
    play.dispatch({ kind: 'stagesFound', results: kept.slice(0, 1), badSamples: [] });
    assert.equal(play.work('train').train.stage, 1);
    play.dispatch({ kind: 'stagesFound', results: kept, badSamples: [bad('a')] });
    assert.equal(play.work('train').train.stage, 1);
    assert.equal(play.state.badSamples.counts.train, 0);
  });

  it('still reuses the cached stages if a trainer is lost before training starts', () => {
    const play = new JobDriver(plan, kept);
    play.dispatch({ kind: 'hello', hello: aHello(0) });
    play.dispatch({ kind: 'ready', from: incarnationOf(0), ready: aReady() });
    assert.equal(play.state.stages.length, 3);
    assert.equal(play.state.reason, '1 of 2 trainers ready');
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
    assert.equal(play.state.reason, '0 of 2 trainers ready');
    assert.equal(play.join(2, 1).state.stages.length, 3);
  });

  it('repeats an unfinished cache lookup after a coordinator restart', () => {
    const play = new JobDriver(plan, null).gather(2);
    assert.deepEqual(play.dispatch({ kind: 'started' }), [{ kind: 'findStages' }]);
    play.dispatch({ kind: 'stagesFound', results: [], badSamples: [] });
    assert.deepEqual(play.dispatch({ kind: 'started' }), []);
  });

  it('ignores a cache lookup result that arrives after the job was cancelled', () => {
    const play = new JobDriver(plan, null).gather(2);
    play.dispatch({ kind: 'cancel', reason: 'enough' });
    assertIgnored(play, { kind: 'stagesFound', results: kept, badSamples: [] });
  });

  it('counts the unreadable samples of cached stages toward the maxBadSamples limit', () => {
    const play = new JobDriver(aPlan({ stages, maxBadSamples: 0.02 }), null).gather(2);
    play.dispatch({ kind: 'stagesFound', results: kept.slice(0, 1), badSamples: [bad('a'), bad('b')] });
    assert.equal(play.state.badSamples.counts.train, 2);
    assert.equal(play.work('train').train.stage, 1);
    play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples: [bad('c')] });
    assert.equal(play.state.failure?.code, 'TooManyBadSamples');
  });

  it("fails if the bad samples recorded in the reused stages exceed the job's maxBadSamples limit", () => {
    const play = new JobDriver(aPlan({ stages, maxBadSamples: 0.02 }), null).gather(2);
    const samples = Array.from({ length: 300 }, (_, i) => bad(`${i}`));
    play.dispatch({ kind: 'stagesFound', results: kept.slice(0, 1), badSamples: samples });
    assert.equal(play.state.failure?.code, 'TooManyBadSamples');
    const event = play.state.outbox.find(({ entry }) => entry.kind === 'badSamples')?.entry;
    assert.ok(event?.kind === 'badSamples');
    assert.deepEqual([event.samples.length, event.more], [200, 100]);
  });

  it('copies a finished stage to the cache before deleting unneeded weights', () => {
    const play = new JobDriver(aPlan({ stages: stages.slice(0, 1) })).gather(2).runToEnd([5, 6]);
    const kinds = play.effects.map(({ kind }) => kind).filter((kind) => kind === 'keepStage' || kind === 'discard');
    assert.deepEqual(kinds, ['keepStage', 'discard']);
  });
});

/** What must not depend on whether stages were reused. */
function outcome({ cursor, latestState, stages: records, test }: JobState) {
  const { epochStartedAt: _, ...place } = cursor;
  const told = records.map(({ startedAt: _s, endedAt: _e, reused: _r, epochs, ...rest }) => ({
    ...rest,
    epochs: epochs.map(({ trainSeconds: _t, ...figures }) => figures),
  }));
  return { place, latestState, told, test };
}

function keyAfter(result: StageResult): string | null {
  const { engine } = fresh.state;
  return nextKey({ plan, engine }, [result]);
}

/** The key of the first stage. */
function keyOf(changed: JobPlan, ready = aReady()): string | undefined {
  const play = new JobDriver(changed);
  for (let i = 0; i < changed.replicas; i++) play.dispatch({ kind: 'hello', hello: aHello(i) });
  for (let i = 0; i < changed.replicas; i++) play.dispatch({ kind: 'ready', from: incarnationOf(i), ready });
  return play.state.stages[0]?.key;
}

it("a job's epoch and step counters continue from the end of the last reused stage", () => {
  const { cursor } = new JobDriver(plan, kept).gather(2).state;
  assert.deepEqual(cursor, { stage: 2, epochInStage: 1, epoch: 5, step: 24, stageFirstStep: 17, epochStartedAt: 0 });
});

it('a job rejects cached stages that have a gap in their sequence', () => {
  const results = kept.filter((_, stage) => stage !== 1);
  const play = new JobDriver(plan, null).gather(2);
  assert.throws(() => play.dispatch({ kind: 'stagesFound', results, badSamples: [] }), /stage 1 does not follow/);
});
