import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { JobOutlook__Output } from '@thaw/proto/gen/thaw/v1/JobOutlook.ts';
import type { Resource } from '@thaw/results/outlook.ts';
import { replanned } from '../core/extraction/replan.ts';
import { chunksFor } from '../core/membership/directive.ts';
import { aPlan, aStage, incarnationOf, JobDriver } from '../testing/builders.ts';
import { membersOf } from '../testing/driver-actions.ts';
import { jobMonitor } from './job-monitor.ts';

const [chunks, chunkRows] = [200, 10];
/** The plan expects the pass to take a tenth of its real time. */
const usualTimes = { stages: [{ passSeconds: 100, shardSeconds: 0 }], testSeconds: 0 };

interface Speed {
  /** Of each trainer. */
  readonly rowsPerSecond?: number;
  readonly spentOn?: Resource;
  /** The features are cached, so the model does not run. */
  readonly isCached?: boolean;
  readonly bucketProblem?: string;
}

/** A job in its extraction pass, whose trainers send a heartbeat every second and report each finished chunk. */
function aPass(replicas: number, changes: Partial<JobPlan> = {}, trainerSlots?: number) {
  const samples = { train: 1600, validation: 200, test: 200 };
  const play = new JobDriver(aPlan({ chunks, replicas, samples, usualTimes, trainersMax: 64, ...changes }));
  play.gather(replicas);
  const log = { info: () => undefined, warn: () => undefined };
  const ports = { clock: { wall: () => play.now, monotonic: () => play.now }, log, trainerSlots };
  let monitor = jobMonitor(play.state, ports as never);
  const trainers = new Map<
    number,
    { rows: number; computedRows: number; reported: number; seconds: Record<string, number> }
  >();
  const ratios: number[] = [];
  const second = (index: number, speed: Speed): void => {
    const { rowsPerSecond = 2, spentOn = 'compute', bucketProblem = '', isCached } = speed;
    const [from, revision] = [incarnationOf(index), play.state.directive?.revision ?? 0];
    const own = trainers.get(index) ?? { rows: 0, computedRows: 0, reported: 0, seconds: {} };
    trainers.set(index, own);
    own.rows += rowsPerSecond;
    if (!isCached) own.computedRows += rowsPerSecond;
    own.seconds[spentOn] = (own.seconds[spentOn] ?? 0) + 1;
    const finished =
      own.rows - own.reported >= chunkRows ? (chunksFor(play.state, from)?.chunks?.slice(0, 1) ?? []) : [];
    own.reported += chunkRows * finished.length;
    play.dispatch({
      kind: 'extracted',
      from,
      extracted: { revision, finished, capacity: 2, room: 'job', features: null, scores: [] },
    });
    const { rows, computedRows, reported, seconds } = own;
    const usage = {
      revision,
      rows,
      computedRows,
      chunkRows,
      unreportedRows: rows - reported,
      resourceSeconds: { ...seconds },
    };
    const heartbeat = { phase: 'features', step: 0, done: rows, total: rows, metrics: {}, bucketProblem, usage };
    monitor.observe(play.state, from, { heartbeat } as never);
  };
  const progress = () => {
    const found = monitor.status(play.state).progress;
    return { ...found, ...(found?.outlook as JobOutlook__Output) };
  };
  const run = (seconds: number, speed: Speed = {}) => {
    for (const until = play.now + 1000 * seconds; seconds-- > 0 && play.kind() === 'pass'; ) {
      for (const index of membersOf(play)) second(index, speed);
      play.now = until - 1000 * seconds;
      play.state = { ...play.state, ...monitor.measured(play.state, play.state) };
      ratios.push(progress().ratio ?? Number.NaN);
    }
    return progress();
  };
  const scale = (from: number, to: number): void => {
    play.dispatch({ kind: 'scale', replicas: to });
    play.join(to - from, from);
  };
  const restart = (): void => {
    monitor = jobMonitor(play.state, ports as never);
  };
  return { play, run, scale, restart, progress, ratios };
}

function assertAbout(found: number | undefined, expected: number, tolerance = 0.03): void {
  assert.ok(Math.abs(Number(found) - expected) <= tolerance * expected, `found ${found}, expected ${expected}`);
}

it('remaining time, percentage and throughput follow the measured speed instead of the planned speed', () => {
  const { remainingSeconds, ratio, ...outlook } = aPass(1).run(200);
  assertAbout(remainingSeconds, 800);
  assertAbout(ratio, 0.2);
  assertAbout(outlook.samplesPerSecond, 2);
  assertAbout(outlook.samplesDone, 400);
  assert.deepEqual([outlook.operation, outlook.action, outlook.samplesPlanned], ['Extracting', 'extracted', 2000]);
});

it('the time left follows the chosen depth at once, and ignores the time that scoring took', () => {
  const timesAt = (rowSeconds: number) => ({
    stages: [{ passSeconds: 2000 * rowSeconds, shardSeconds: 100 * rowSeconds }],
    testSeconds: 0,
    rowSeconds,
  });
  const headSearch = { cuts: ['whole'], poolings: ['mean'], samples: 100, chunks: 10 } as const;
  const { play, run, progress } = aPass(1, { headSearch, usualTimes: timesAt(0.1) });
  run(50);
  const whole = Number(run(50, { rowsPerSecond: 0 }).remainingSeconds);
  const scores = [{ cut: 'whole', pooling: 'mean', score: 1, samples: 100 }];
  const extracted = {
    revision: play.state.directivesIssued,
    finished: [0],
    capacity: 2,
    room: 'job',
    features: null,
    scores,
  };
  play.dispatch({ kind: 'extracted', from: incarnationOf(0), extracted });
  play.state = replanned(play.state, play.now, () => ({ usualTimes: timesAt(0.05) }));
  assertAbout(progress().remainingSeconds, whole / 2);
  for (let second = 1; second < 70; second++)
    assertAbout(run(1, { rowsPerSecond: 4 }).remainingSeconds, whole / 2 - second);
});

describe('a pass over cached features leaves the estimate of an unfrozen stage', () => {
  // The pass takes 1000 s. The second stage takes 960 s, if a row's computation takes the planned 0.25 s.
  const times = {
    ...usualTimes,
    stages: [...usualTimes.stages, { passSeconds: 0, shardSeconds: 15 }],
    rowSeconds: 0.25,
  };
  const aStagedPass = () => aPass(1, { stages: [aStage(), aStage({ name: 'blocks' })], usualTimes: times });
  const copying = { spentOn: 'decoding', isCached: true } as const;

  it('at the planned speed, if the model has not run', () => {
    const { run } = aStagedPass();
    run(99, copying);
    run(1, { isCached: true });
    assertAbout(run(10, copying).remainingSeconds, 890 + 960);
  });

  it('at the measured speed, if the model has run before', () => {
    const { run } = aStagedPass();
    assertAbout(run(100).remainingSeconds, 900 + 2 * 960);
    run(100, { isCached: true, spentOn: 'cache' });
    assertAbout(run(100, copying).remainingSeconds, 700 + 2 * 960);
  });
});

it('the progress percentage rises smoothly through scaling, trainer loss, an outage and a failover', () => {
  const { play, run, scale, restart, ratios } = aPass(1);
  run(200);
  scale(1, 4);
  assertAbout(run(50).remainingSeconds, 150, 0.06);
  play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'killed' });
  const before = run(1).ratio;
  const waiting = run(300, { rowsPerSecond: 0, spentOn: 'bucket', bucketProblem: '503' });
  assert.deepEqual([waiting.operation, waiting.bottleneck, waiting.ratio], ['WaitingForBucket', 'bucket', before]);
  assertAbout(run(10).samplesPerSecond, 6);
  restart();
  run(1000);
  const steps = ratios.slice(1).map((ratio, i) => ratio - (ratios[i] as number));
  assert.ok(Math.min(...steps) >= 0 && Math.max(...steps) < 0.03, `${Math.min(...steps)} to ${Math.max(...steps)}`);
  assert.ok(Number(ratios.at(-1)) > 0.95 && Number(ratios.at(-1)) < 1);
  play.runToEnd().dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
  assert.equal(
    jobMonitor(play.state, { clock: { wall: () => 0, monotonic: () => 0 } } as never).measured(play.state, play.state)
      .progress?.ratio,
    1,
  );
});

it('the progress ratio does not jump when a slow stage follows a fast one', () => {
  const times = { ...usualTimes, stages: [...usualTimes.stages, { passSeconds: 0, shardSeconds: 15 }] };
  const { play, run } = aPass(1, { stages: [aStage(), aStage({ name: 'blocks' })], usualTimes: times });
  // The pass and the second stage take about 1000 s each.
  const { ratio = 0 } = run(1001);
  assertAbout(ratio, 0.5, 0.05);
  while (play.state.cursor.stage === 0) play.reportAll();
  const monitor = jobMonitor(play.state, { clock: { wall: () => play.now, monotonic: () => 0 } } as never);
  assertAbout(monitor.measured(play.state, play.state).progress?.ratio, ratio, 0.05);
});

it('the remaining time stops counting down while a step takes longer than expected', () => {
  const play = new JobDriver(aPlan({ replicas: 1 })).gather(1);
  const monitor = jobMonitor(play.state, { clock: { wall: () => play.now, monotonic: () => 0 } } as never);
  const leftAt = (compute: number) => {
    const usage = { rows: 0, resourceSeconds: { compute } };
    const heartbeat = { phase: 'compute', generation: 1, step: 2, stepSeconds: 25, metrics: {}, usage };
    monitor.observe(play.state, incarnationOf(0), { heartbeat } as never);
    return Math.round(monitor.status(play.state).progress?.remainingSeconds ?? 0);
  };
  assert.deepEqual([leftAt(100), leftAt(110), leftAt(150)], [151, 141, 126]);
});

it('a resumed job keeps its progress while it waits for trainers', () => {
  const { play, run, progress } = aPass(1);
  const { ratio, samplesDone } = run(500);
  const { plan, runToken } = play.state;
  const nothing = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
  play.dispatch({ kind: 'restored', plan, runToken, isSameProcess: false, ...nothing });
  const resumed = progress();
  assert.deepEqual([resumed.operation, resumed.ratio, resumed.samplesDone], ['WaitingForTrainers', ratio, samplesDone]);
});

for (const [spentOn, bottleneck] of [
  ['bucket', 'bucket'],
  ['decoding', 'decoding'],
  ['cache', 'cache'],
  ['compute', 'cpu'],
] as const) {
  it(`the bottleneck is ${bottleneck} if trainers spent most of the last minute on ${spentOn}`, () => {
    const { run } = aPass(2);
    run(200, { spentOn: 'exchange' });
    assert.equal(run(40, { spentOn }).bottleneck, bottleneck);
  });
}

it('doubling the trainers is estimated to save about half of the remaining feature extraction time', () => {
  assertAbout(aPass(1).run(200).doublingSavedSeconds, 400);
});

it('no speedup is predicted from more trainers if the last scale-up did not raise throughput', () => {
  const { run, scale } = aPass(1);
  run(100, { spentOn: 'bucket' });
  scale(1, 2);
  assert.equal(run(100, { spentOn: 'bucket', rowsPerSecond: 1 }).doublingSavedSeconds, 0);
});

it('no speedup is predicted from more trainers if the job is at trainers.max or the CPUs are saturated', () => {
  assert.equal(aPass(2, { trainersMax: 2 }).run(100).doublingSavedSeconds, 0);
  assert.equal(aPass(1, {}, 8).run(100, { spentOn: 'decoding' }).doublingSavedSeconds, 0);
});

it('a late heartbeat from validation does not advance the progress of the test evaluation', () => {
  const { play, run, progress } = aPass(1, { usualTimes: { ...usualTimes, testSeconds: 270, cachedTestSeconds: 270 } });
  run(1001);
  while (play.kind() !== 'evaluate' || play.work('evaluate').split !== 'test') play.reportAll();
  const monitor = jobMonitor(play.state, { clock: { wall: () => play.now, monotonic: () => 0 } } as never);
  const testing = (revision: number) => {
    const usage = { revision, resourceSeconds: {} };
    const heartbeat = { phase: 'evaluate', step: 8, done: 190, total: 200, phaseSeconds: 95, metrics: {}, usage };
    monitor.observe(play.state, incarnationOf(0), { heartbeat } as never);
    const { remainingSeconds, outlook } = monitor.status(play.state).progress ?? {};
    return [outlook?.operation, outlook?.samplesDone, remainingSeconds];
  };
  const revision = play.state.directive?.revision ?? 0;
  assert.deepEqual(testing(revision - 1), ['Testing', 0, 270 + 1], 'a heartbeat of the last validation');
  assert.deepEqual(testing(revision), ['Testing', 190, 5 + 1]);
  play.runToEnd();
  const { operation, bottleneck, ratio = 1 } = progress();
  assert.deepEqual([operation, bottleneck, ratio < 1], ['Exporting', 'disk', true]);
});
