import assert from 'node:assert/strict';
import { test } from 'node:test';
import { activitySecondsOf } from '@thaw/results/activities.ts';
import { Registry } from 'prom-client';
import { aHello, aPlan, aStage, JobDriver } from '../testing/builders.ts';
import { coordinatorMetrics } from './metrics-endpoint.ts';
import { blobMetrics, callMetrics, sampleMetrics } from './traffic-metrics.ts';

const prefix = 'thaw_coordinator_';

/** What Prometheus would read, by the names of the metrics with their labels. */
async function served(registry: Registry): Promise<Readonly<Record<string, number>>> {
  const lines = (await registry.metrics()).split('\n').filter((line) => line.startsWith(prefix));
  return Object.fromEntries(
    lines.map((line) => {
      const end = line.lastIndexOf(' ');
      return [line.slice(prefix.length, end), Number(line.slice(end))];
    }),
  );
}

function assertServed(
  found: Readonly<Record<string, number>>,
  expected: Readonly<Record<string, number | undefined>>,
): void {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, found[name]])), expected);
}

function metricsOf(play: JobDriver, given: object = {}) {
  const registry = new Registry();
  const progress = { step: 7, ratio: 0.25, remainingSeconds: 30, learningRate: 0.01 };
  coordinatorMetrics(registry, {
    get state() {
      return play.state;
    },
    status: () => ({ progress }),
    metrics: () => ({ train: { loss: 0.5 }, validation: { loss: 0.25, accuracy: 0.75 }, test: {}, retention: {} }),

    checkpointsStored: 3,
    checkpointAgeSeconds: 4,
    inboxDepth: 5,
    directivesResent: 6,
    stateWrites: 7,
    stateWriteSeconds: 8,
    departures: [
      { trainer: 'a', how: 'lost', reason: 'x', count: 2 },
      { trainer: 'b', how: 'left', reason: 'y', count: 3 },
    ],
    ...given,
  } as never);
  return served(registry);
}

test("the coordinator's Prometheus metrics reflect its job state", async () => {
  const stages = [aStage({ steps: 9 }), aStage({ name: 'all' })];
  const play = new JobDriver(aPlan({ replicas: 3, shards: 8, stages, missingSamples: 9 })).gather(3);
  assertServed(await metricsOf(play), {
    phase: 1,
    stage: 0,
    stages: 2,
    stages_reused: 0,
    epoch: 0,
    stage_epochs_max: 3,
    step: 7,
    steps_max: 17,
    'stage_info{stage="head"}': 1,
    restore_point_step: 0,
    snapshots_stored_total: 3,
    snapshot_age_seconds: 4,
    snapshot_interval_seconds: 60,
    missing_samples: 9,
    'samples{set="train"}': 100,
    'bad_samples{set="test"}': 0,
    term: 1,
    inbox_depth: 5,
    directives_resent_total: 6,
    state_writes_total: 7,
    state_write_seconds_total: 8,
    generation: 1,
    trainers_ready: 3,
    trainers_wanted: 3,
    trainers_min: 1,
    trainers_lost_total: 2,
    'trainer_shards{trainer="trainer-0"}': 3,
    'trainer_shards{trainer="trainer-2"}': 2,
    'trainers_gone_total{trainer="b",how="left",reason="y"}': 3,

    learning_rate: 0.01,
    'metric{set="validation",metric="accuracy"}': 0.75,
  });
});

test('Prometheus metrics without a known value are omitted', async () => {
  const play = new JobDriver(aPlan());
  const nothing = {
    status: () => ({ progress: null }),
    figures: () => ({ train: {}, validation: {}, test: {}, retention: {} }),
  };
  const found = await metricsOf(play, nothing);
  assertServed(found, { progress_ratio: undefined, remaining_seconds: undefined, learning_rate: undefined, step: 0 });
  assertServed(found, { snapshot_age_seconds: undefined, generation: 0, 'failure{code="Internal"}': undefined });
  play.gather(2).dispatch({ kind: 'broken', code: 'Internal', message: 'x' });
  assertServed(await metricsOf(play), { 'failure{code="Internal"}': 1, phase: 6 });
});

test('Prometheus metrics show zero ready trainers and no learning rate while the first trainer is loading', async () => {
  const play = new JobDriver(aPlan());
  play.dispatch({ kind: 'hello', hello: aHello(0) });
  const found = await metricsOf(play, { metrics: () => ({ train: {}, validation: {}, test: {}, retention: {} }) });
  assertServed(found, { trainers_ready: 0, trainers_wanted: 2, learning_rate: undefined });
  assert.ok(!Object.keys(found).some((name) => name.startsWith('engine_info')));
  assert.ok(!Object.keys(found).some((name) => name.startsWith('failure')));
});

test('Prometheus metrics show no current stage once training has finished', async () => {
  const play = new JobDriver(aPlan()).gather(2).runToEnd();
  const restorePoints = [8, 4].map((step) => ({ digest: 'sha256:a' as const, stage: 0, epoch: 0, step, states: [] }));
  play.state = { ...play.state, restorePoints, resumed: { times: 2, stepsRedone: 5, at: null } };
  assertServed(await metricsOf(play, { status: () => ({ progress: { ratio: 1, remainingSeconds: 0 } }) }), {
    'stage_info{stage="head"}': undefined,
    restore_point_step: 8,
    resumes: 2,
    steps_redone: 5,
    'engine_info{engine="cpu",version="1",device="cpu"}': 1,
  });
});

test("Prometheus metrics include each stage's best metric, change and outcome", async () => {
  const play = new JobDriver(aPlan({ stages: [aStage(), aStage({ name: 'all' })] })).gather(2).runToEnd([6, 8, 5, 4]);
  const stages = play.state.stages.map((stage, i) => (i === 1 ? { ...stage, rolledBack: { toEpoch: 1 } } : stage));
  play.state = { ...play.state, stages };
  const head = '{number="1",stage="head",metric="accuracy",outcome="accepted"}';
  const all = '{number="2",stage="all",metric="accuracy",outcome="rolled back"}';
  assertServed(await metricsOf(play), {
    [`stage_metric${head}`]: 0.8,
    [`stage_metric_change${head}`]: undefined,
    [`stage_metric${all}`]: 0.5,
    [`stage_metric_change${all}`]: 0.5 - 0.8,
  });
});

test('features_ratio is the fraction of samples whose features have been extracted', async () => {
  const play = new JobDriver(aPlan()).gather(2);
  for (const [progress, share] of [
    [{ step: 0 }, 0],
    [{ outlook: { action: 'extracted', samplesDone: 32, samplesPlanned: 80 }, step: 0 }, 0.4],
    [{ outlook: { action: 'trained', samplesDone: 1, samplesPlanned: 8 }, step: 1 }, 1],
  ] as const) {
    assertServed(await metricsOf(play, { status: () => ({ progress }) }), { features_ratio: share });
  }
});

test('Prometheus metrics include the current stage, the epoch, and separate metrics per split', async () => {
  const plan = aPlan({ trainersMin: 2, replicas: 3, stages: [aStage(), aStage({ name: 'all', steps: 20 })] });
  const play = new JobDriver(plan, new JobDriver(plan).gather(3).runToEnd().cachedStages().slice(0, 1)).gather(3);
  const badSamples = { counts: { train: 6, validation: 7, test: 8 }, listed: [] };
  play.state = { ...play.state, term: 4, badSamples, outbox: play.state.outbox.slice(0, 3) };
  const metrics = () => ({ train: { loss: 2, accuracy: 0.5 }, validation: {}, test: { loss: 3, accuracy: 0.25 } });
  assertServed(await metricsOf(play, { metrics }), {
    stage: 1,
    epoch: 2,
    stages_reused: 1,
    stage_epochs_max: 5,
    'stage_info{stage="all"}': 1,
    term: 4,
    trainers_min: 2,
    outbox_depth: 3,
    'bad_samples{set="validation"}': 7,
    missing_samples: 0,
  });
  for (const phase of ['Evaluating', 'Storing'] as const) {
    play.state = { ...play.state, phase };
    assertServed(await metricsOf(play), { snapshot_age_seconds: 4 });
  }
});

test('Prometheus counters track transferred blob bytes, served samples and refused calls', async () => {
  const registry = new Registry();
  const blobs = blobMetrics(registry);
  blobs.served(3);
  blobs.stored(4);
  sampleMetrics(registry).samplesServed(5, 60);
  callMetrics(registry).refused('token');
  assertServed(await served(registry), {
    blob_served_bytes_total: 3,
    blob_stored_bytes_total: 4,
    samples_served_total: 5,
    sample_served_bytes_total: 60,
    'calls_refused_total{reason="token"}': 1,
  });
});

test('the slow_exchange_ratio metric is exported only while the gradient exchange is slow', async () => {
  const series = async (slowExchange: object | null) => {
    const found = await metricsOf(new JobDriver(aPlan()), { status: () => ({ slowExchange }) });
    return Object.entries(found).filter(([name]) => name.startsWith('slow_exchange_ratio'));
  };
  const [[name, share] = []] = await series({ stage: 'all', share: 0.75, localSteps: 16, trainers: 0 });
  assert.match(`${name} ${share}`, /stage="all",remedy=".*localSteps: 16 in that stage"} 0\.75$/);
  assert.deepEqual(await series(null), []);
});

test('the activity_seconds metric reports the wall time spent on each activity', async () => {
  const play = new JobDriver(aPlan()).gather(2);
  const [steps, startup] = ['activity_seconds{activity="steps"}', 'activity_seconds{activity="startup"}'];
  assertServed(await metricsOf(play), { [steps]: undefined });
  play.state = { ...play.state, activitySeconds: { ...activitySecondsOf(() => 0), steps: 12.5 } };
  assertServed(await metricsOf(play), { [steps]: 12.5, [startup]: 0 });
});

test('the score on an official split that leaks is served under another name than `test`', async () => {
  const { state } = new JobDriver(aPlan()).gather(2).runToEnd();
  const metrics = () => ({ train: {}, test: { accuracy: 0.5 } });
  const found = await metricsOf({ state: { ...state, test: { ...state.test, leaked: 3 } } } as JobDriver, { metrics });
  assertServed(found, {
    'metric{set="leaky_test",metric="accuracy"}': 0.5,
    'metric{set="test",metric="accuracy"}': undefined,
  });
});
