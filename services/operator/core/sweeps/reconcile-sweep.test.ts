import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import type { Condition, FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep, FineTuneSweepStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../../../../packages/setup/locations.mjs';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { trialJob } from '../../objects/trial-job.ts';
import { sweepReader } from '../../runtime/read-sweep.ts';
import { aJob, conditionText, startedAt } from '../../testing/some-facts.ts';
import { reconcileSweep, type SweepDecision } from './reconcile-sweep.ts';
import type { SweepFacts } from './sweep-facts.ts';

type Spec = Readonly<Record<string, unknown>>;
const example = parse(await readFile(path.join(repositoryRoot, 'examples', 'digits-sweep.yaml'), 'utf8')) as {
  readonly spec: Spec;
};
const seeds = { 'train.seed': { values: [1, 2, 3, 4] } };
const two = { parameters: { 'train.seed': { values: [1, 2] } }, atOnce: 2 };

function aSweep(changes: Spec = {}, status?: FineTuneSweepStatus): FineTuneSweep {
  const metadata = { ...aJob().metadata, name: 'rates', uid: 'sweep-1' };
  const spec = { ...example.spec, halving: undefined, parameters: seeds, suspend: false, ...changes };
  return { apiVersion: 'thaw.dev/v1alpha1', kind: 'FineTuneSweep', metadata, spec, ...(status && { status }) };
}

/** How well trial n does, whatever the epoch; null for one that fails. */
type Quality = (number: number) => number | null;

/** A cluster with limited capacity that instantly trains every job to its pause point. */
class Cluster {
  sweep: FineTuneSweep;
  readonly jobs = new Map<string, FineTuneJob>();
  readonly done: string[] = [];
  readonly quality: Quality;
  readonly room: number;
  now = startedAt;

  constructor(sweep: FineTuneSweep, quality: Quality = (number) => number / 10, room = 9) {
    this.sweep = sweep;
    this.quality = quality;
    this.room = room;
  }

  async look(changes: Partial<SweepFacts> = {}): Promise<SweepDecision> {
    this.now += 1000;
    const read = await sweepReader().read(this.sweep);
    const facts: SweepFacts = { sweep: this.sweep, read, jobs: this.jobs, refusal: null, now: this.now, ...changes };
    const decision = reconcileSweep(facts);
    // What an API server keeps is JSON.
    this.sweep = { ...this.sweep, status: JSON.parse(JSON.stringify(decision.status)) };
    for (const change of decision.changes) {
      if (change.kind === 'create') {
        assert.ok('parsed' in read);
        const name = trialName(this.sweep, change.trial.number);
        const made = trialJob(this.sweep, { ...change, parsed: read.parsed }) as unknown as FineTuneJob;
        this.jobs.set(name, { ...made, spec: { ...made.spec, suspend: false } });
        continue;
      }
      const { metadata = {}, spec = {} } = change.body as { metadata?: { annotations?: object }; spec?: object };
      const held = this.jobs.get(change.name) as FineTuneJob;
      const merged = Object.entries({ ...held.metadata.annotations, ...metadata.annotations });
      const kept = Object.fromEntries(merged.filter(([, value]) => value !== null)) as Record<string, string>;
      const job = { ...held, metadata: { ...held.metadata, annotations: kept }, spec: { ...held.spec, ...spec } };
      this.jobs.set(change.name, kept[annotations.cancelled] === undefined ? job : ended(job, 'Failed', 'Cancelled'));
    }
    return decision;
  }

  /** Starts jobs as capacity allows, and advances running jobs to their pause point or end. */
  train(): void {
    let room = this.room;
    for (const [name, job] of this.jobs) {
      const at = job.metadata.annotations?.[annotations.pause];
      const isOver = job.status?.conditions.some(({ type }) => type === 'Complete' || type === 'Failed');
      if (isOver || job.spec.suspend || (at !== undefined && job.status?.paused?.at === at) || room === 0) continue;
      room -= 1;
      const isTraining = job.status?.conditions.some(({ type, status }) => type === 'Running' && status === 'True');
      this.jobs.set(
        name,
        isTraining ? this.#ended(name, job, at) : withStatus(job, [condition('Running', 'Training')]),
      );
    }
  }

  #ended(name: string, job: FineTuneJob, at: string | undefined): FineTuneJob {
    const value = this.quality(Number(name.split('-').at(-1)));
    if (value === null) return ended(job, 'Failed', 'NonFinite');
    const { epochs } = JSON.parse(at ?? '{"epochs":0}') as { readonly epochs: number };
    this.done.push(`${name}@${at === undefined ? 'test' : epochs > 100 ? 'end' : epochs}`);
    if (at === undefined) return ended(job, 'Complete', 'Trained', value);
    const paused = { at, epochs: Math.min(epochs, 17), value, loss: 1, isTrained: epochs > 100 };
    return withStatus(job, [condition('Suspended', 'Suspended')], { paused });
  }

  async play(looks = 60): Promise<FineTuneSweepStatus> {
    for (let i = 0; i < looks; i++) {
      const { status } = await this.look();
      if (status.completionTime !== undefined) break;
      this.train();
    }
    return this.sweep.status as FineTuneSweepStatus;
  }

  states(): Record<string, string> {
    return Object.fromEntries(
      [...this.jobs].map(([name, { status }]) => [name, status?.conditions.at(-1)?.reason ?? 'none']),
    );
  }
}

function condition(type: Condition['type'], reason: string): Condition {
  const lastTransitionTime = new Date(startedAt).toISOString();
  return { type, status: 'True', reason, message: reason, observedGeneration: 1, lastTransitionTime };
}

function withStatus(job: FineTuneJob, conditions: readonly Condition[], more: object = {}): FineTuneJob {
  const trainers = { replicas: 0, ready: 0, readyOfWanted: '0/0', selector: '' };
  return { ...job, status: { conditions, observedGeneration: 1, state: '', trainers, ...more } };
}

function ended(job: FineTuneJob, type: 'Complete' | 'Failed', reason: string, value = 0): FineTuneJob {
  const metrics = { testLoss: '1.0000', testAccuracy: value.toFixed(4) };
  const result = { weightsDigest: 'sha256:1', uri: `pvc://thaw/${job.metadata.name}`, metrics };
  const progress = { metrics: { validationLoss: '1.0000', validationAccuracy: value.toFixed(4) } };
  return withStatus(job, [condition(type, reason)], type === 'Complete' ? { result, progress } : {});
}

describe('a sweep on a cluster', () => {
  it('trains every trial of a grid search, and evaluates only the best trial on the test set', async () => {
    const cluster = new Cluster(aSweep(), (number) => (number === 3 ? 0.9 : 0.5));
    const status = await cluster.play();
    assert.deepEqual(
      cluster.done.filter((one) => one.endsWith('test')),
      ['rates-3@test'],
    );
    assert.equal(cluster.done.length, 5);
    assert.deepEqual([status.state, status.tried, status.best?.figure], ['Complete', '4/4', 'accuracy 90.0 %']);
    assert.deepEqual([status.best?.job, status.result?.uri], ['rates-3', 'pvc://thaw/rates-3']);
    const lost = 'Cancelled';
    assert.deepEqual(cluster.states(), { 'rates-1': lost, 'rates-2': lost, 'rates-3': 'Trained', 'rates-4': lost });
  });

  it('evaluates every trial on the test set if the testAll option is set', async () => {
    const cluster = new Cluster(aSweep({ testAll: true }), (number) => 0.5 + number / 10);
    const status = await cluster.play();
    assert.deepEqual(cluster.done.toSorted(), ['rates-1@test', 'rates-2@test', 'rates-3@test', 'rates-4@test']);
    assert.deepEqual([status.state, status.tested], ['Complete', 'accuracy 75.0 % ± 12.9 %']);
    assert.deepEqual([status.best?.job, status.trials[0]?.test], ['rates-4', { loss: 1, accuracy: 0.6 }]);
  });

  it('stops the worse trials early if successive halving is enabled', async () => {
    const cluster = new Cluster(aSweep({ halving: { factor: 2, epochs: 2 }, atOnce: 2 }));
    const status = await cluster.play();
    assert.equal(status.best?.job, 'rates-4');
    assert.deepEqual(cluster.done.slice(0, 4), ['rates-1@2', 'rates-2@2', 'rates-3@2', 'rates-4@2']);
    assert.deepEqual(
      cluster.done.filter((one) => one.startsWith('rates-1')),
      ['rates-1@2'],
    );
    assert.deepEqual(cluster.done.slice(-2), ['rates-4@end', 'rates-4@test']);
  });

  it('by default waits until a pending trial is scheduled before it starts the next one', async () => {
    const cluster = new Cluster(aSweep(), undefined, 0);
    for (let i = 0; i < 5; i++) await cluster.look();
    assert.equal(cluster.jobs.size, 1);
    assert.match(cluster.sweep.status?.conditions[0]?.message ?? '', /^rates-1: /);
    const told = new Cluster(aSweep({ atOnce: 3 }), undefined, 0);
    for (let i = 0; i < 5; i++) await told.look();
    assert.equal(told.jobs.size, 3);
  });

  it('tolerates a failed trial, but fails if too many trials fail', async () => {
    const one = await new Cluster(aSweep(), (number) => (number === 4 ? null : 0.5)).play();
    assert.deepEqual([one.state, one.trials[3]?.failure], ['Complete', '[NonFinite] NonFinite']);
    const all = await new Cluster(aSweep({ failuresMax: 1 }), () => null).play();
    assert.deepEqual([all.state, all.reason], ['Failed', 'SweepFailed']);
  });

  it('skips parameter combinations that give an invalid job', async () => {
    const parameters = { 'data.views': { values: [1, 2] }, 'data.augment': { values: [[{ flip: {} }], []] } };
    const { state, trials } = await new Cluster(aSweep({ parameters })).play();
    const failures = trials.flatMap(({ failure }) => failure ?? []);
    assert.deepEqual([state, trials.length, failures.length], ['Complete', 4, 1]);
    assert.match(failures[0] ?? '', /^\[JobInvalid\] data\.views: 2: found 2 without augment/);
  });

  it('recovers from a stale status that shows an invalid trial as running', async () => {
    const parameters = { 'data.views': { values: [1, 2] }, 'data.augment': { values: [[{ flip: {} }], []] } };
    const { begunWith, trials = [], ...status } = await new Cluster(aSweep({ parameters })).play();
    const before = trials.map(({ failure: _why, ...trial }) => ({
      ...trial,
      state: 'running' as const,
      standings: [],
    }));
    const kept = { conditions: [], observedGeneration: 1, state: status.state, training: 0, trials: before };
    const stored = aSweep({ parameters, failuresMax: 0 }, { ...kept, ...(begunWith !== undefined && { begunWith }) });
    const { state, trials: after } = await new Cluster(stored).play();
    assert.deepEqual([state, after.filter(({ failure }) => failure !== undefined).length], ['Complete', 1]);
  });

  it("recreates a trial's deleted job, and does not adopt an unrelated job with the same name", async () => {
    const cluster = new Cluster(aSweep({ atOnce: 1 }));
    await cluster.look();
    const values = cluster.jobs.get('rates-1')?.spec.train.seed;
    cluster.jobs.clear();
    await cluster.look();
    assert.equal(cluster.jobs.get('rates-1')?.spec.train.seed, values);
    const { metadata, ...others } = aJob();
    cluster.jobs.set('rates-1', { ...others, metadata: { ...metadata, name: 'rates-1' } });
    const { status, changes } = await cluster.look();
    assert.deepEqual([status.reason, changes], ['NameTaken', []]);
  });

  it('suspends and resumes its trials when it is suspended and resumed', async () => {
    const cluster = new Cluster(aSweep({ atOnce: 2 }));
    for (let i = 0; i < 2; i++) await cluster.look();
    cluster.sweep = aSweep({ atOnce: 2, suspend: true }, cluster.sweep.status);
    await cluster.look();
    assert.deepEqual(
      [...cluster.jobs.values()].map(({ spec }) => spec.suspend),
      [true, true],
    );
    assert.equal(cluster.sweep.status?.state, 'Suspending');
    cluster.sweep = aSweep({ atOnce: 2 }, cluster.sweep.status);
    assert.equal((await cluster.play()).state, 'Complete');
  });

  it('cancels all its trials when the user cancels it', async () => {
    const cluster = new Cluster(aSweep({ atOnce: 2 }));
    for (let i = 0; i < 2; i++) await cluster.look();
    const { metadata } = cluster.sweep;
    cluster.sweep = { ...cluster.sweep, metadata: { ...metadata, annotations: { [annotations.cancelled]: 'enough' } } };
    const { status } = await cluster.look();
    const condition = status.conditions.find(({ type }) => type === 'Failed');
    assert.deepEqual([condition?.reason, condition?.message, status.trials.length], ['Cancelled', 'enough', 2]);
    assert.deepEqual(cluster.states(), { 'rates-1': 'Cancelled', 'rates-2': 'Cancelled' });
  });

  it('reports an invalid spec and how to fix it', async () => {
    const said = async (changes: Spec): Promise<string> => {
      const { status } = await new Cluster(aSweep(changes)).look();
      return `${status.state} ${status.reason}: ${status.conditions.at(-1)?.message}`;
    };
    assert.match(
      await said({ job: 'photos.yaml' }),
      /^Failed JobInvalid: spec\.job: found the path photos\.yaml.*--kube/,
    );
    assert.match(
      await said({ parameters: { 'train.sed': { values: [1] } } }),
      /^Failed JobInvalid: train\.sed: 1: .*sed/,
    );
  });

  it('keeps its status under 1 MB, even with a thousand trials and many parameters', async () => {
    const range = { logUniform: { min: 1e-5, max: 1e-1 } };
    const names = ['train.l2', 'train.schedule.stages[0].learningRate', 'train.schedule.stages[1].learningRate'];
    const parameters = Object.fromEntries(names.map((name) => [name, range]));
    const cluster = new Cluster(aSweep({ parameters, trials: 1000, search: { random: {} } }));
    const { status } = await cluster.look();
    const standing = { epochs: 123, value: 1 / 7, loss: 1 / 7 };
    const [trial] = status.trials;
    const full = { ...trial, standings: new Array(6).fill(standing) };
    assert.equal(trial?.places?.length, 3);
    assert.ok(1000 * JSON.stringify(full).length < 1_000_000, `${JSON.stringify(full).length} bytes each`);
  });
});

describe('a running sweep', () => {
  it('halts if its search settings are edited, and continues once the edit is reverted', async () => {
    const cluster = new Cluster(aSweep({ atOnce: 1 }));
    await cluster.look();
    cluster.sweep = aSweep({ atOnce: 1, seed: 2 }, cluster.sweep.status);
    const { status, changes } = await cluster.look();
    assert.deepEqual([status.reason, status.trials.length, changes], ['Changed', 1, []]);
    cluster.sweep = aSweep({ atOnce: 4 }, cluster.sweep.status);
    assert.equal((await cluster.play()).state, 'Complete');
  });

  it('continues if its recorded digest has no prefix', async () => {
    const cluster = new Cluster(aSweep({ atOnce: 1 }));
    const started = { ...(await cluster.look()).status, begunWith: `sha256:${'0'.repeat(64)}` };
    cluster.sweep = aSweep({ atOnce: 1 }, { ...started, reason: 'Changed' });
    assert.equal((await cluster.look()).status.reason, 'Changed');
    cluster.sweep = aSweep({ atOnce: 1 }, started);
    assert.equal((await cluster.play()).state, 'Complete');
  });

  it('records a hash of its original spec, so that later edits can be detected', async () => {
    const spec = { job: { task: 'imageClassification', model: 'file:m', data: 'file:d' }, parameters: seeds };
    const { status } = await new Cluster({ ...aSweep(), spec: spec as never }).look();
    assert.equal(status.begunWith, `spec:${digestOfJson({ ...spec, halving: null })}`);
  });
});

describe('a sweep that has stopped training', () => {
  it('keeps its status once it is complete, even when its jobs are gone', async () => {
    const cluster = new Cluster(aSweep({ ...two, testAll: true }));
    const status = await cluster.play();
    assert.deepEqual([status.winner, status.result?.uri], [2, 'pvc://thaw/rates-2']);
    assert.deepEqual(await cluster.look(), { status, changes: [] });
    assert.deepEqual((await cluster.look({ jobs: new Map() })).status, status);
  });

  it('is Failed if the test-set evaluation of its best trial failed', async () => {
    const cluster = new Cluster(aSweep(two));
    while ((await cluster.look()).status.winner === undefined) cluster.train();
    cluster.jobs.set('rates-2', ended(cluster.jobs.get('rates-2') as FineTuneJob, 'Failed', 'OutOfMemory'));
    const { state, reason, conditions } = (await cluster.look()).status;
    const message = 'rates-2, the best trial: OutOfMemory';
    assert.deepEqual([state, reason, conditions.at(-1)?.message], ['Failed', 'OutOfMemory', message]);
  });

  it('is Suspended once every trial is suspended or finished', async () => {
    const cluster = new Cluster(aSweep(two));
    await cluster.look();
    cluster.sweep = aSweep({ ...two, suspend: true }, cluster.sweep.status);
    const states: string[] = [];
    for (const [name, type] of [
      ['rates-1', 'Failed'],
      ['rates-2', 'Suspended'],
    ] as const) {
      cluster.jobs.set(name, withStatus(cluster.jobs.get(name) as FineTuneJob, [condition(type, type)]));
      states.push((await cluster.look()).status.state);
    }
    assert.deepEqual(states, ['Suspending', 'Suspended']);
  });
});

describe('a sweep', () => {
  it('reports its state and the number of running trials from start to completion', async () => {
    const cluster = new Cluster(aSweep(two));
    const told: string[] = [];
    let status: FineTuneSweepStatus;
    do {
      ({ status } = await cluster.look());
      told.push(`${status.state} ${status.training}`);
      cluster.train();
    } while (status.completionTime === undefined);
    assert.deepEqual(told, ['Pending 0', 'Training 2', 'Pending 0', 'Testing 1', 'Complete 0']);
    const at = (seconds: number): string => new Date(startedAt + 1000 * seconds).toISOString();
    assert.deepEqual([status.startTime, status.completionTime, status.activeSeconds], [at(2), at(5), 2]);
    assertMatches(conditionText(status, 'Complete'), /^True Chosen: rates-2 /);
    const loser = cluster.jobs.get('rates-1')?.metadata.annotations;
    assertMatches(loser?.[annotations.cancelled], /another trial/);
  });

  it("creates its trial jobs in the sweep's Kueue queue", async () => {
    const sweep = aSweep(two);
    const queue = { 'kueue.x-k8s.io/queue-name': 'night' };
    const cluster = new Cluster({ ...sweep, metadata: { ...sweep.metadata, labels: { ...queue, other: 'label' } } });
    await cluster.look();
    const job = cluster.jobs.get('rates-1') as FineTuneJob;
    const { namespace, labels, annotations: marks } = job.metadata;
    assert.deepEqual(
      [namespace, labels, marks?.[annotations.settings]],
      ['team', { ...queue, 'thaw.dev/sweep': 'rates' }, 'seed 1'],
    );
    cluster.jobs.set('rates-1', withStatus(job, [{ ...condition('Running', 'Unschedulable'), status: 'False' }]));
    assert.equal(
      conditionText((await cluster.look()).status, 'Running'),
      'False Unschedulable: rates-1: Unschedulable',
    );
  });

  it("recreates the best trial's job if that job is deleted before the test-set evaluation", async () => {
    const cluster = new Cluster(aSweep(two));
    while ((await cluster.look()).status.winner === undefined) cluster.train();
    cluster.jobs.clear();
    const { status, changes } = await cluster.look();
    const made = changes.map((change) => change.kind === 'create' && [change.trial.number, change.pause]);
    assert.deepEqual([status.state, made], ['Pending', [[2, null]]]);
  });

  it('leaves its trials untouched while its spec is invalid', async () => {
    const cluster = new Cluster(aSweep(two));
    await cluster.look();
    const { status, changes } = await cluster.look({ read: { reason: 'JobInvalid', message: 'wrong' } });
    assert.deepEqual(
      [conditionText(status, 'Running'), status.trials.length, changes],
      ['False JobInvalid: wrong', 2, []],
    );
    cluster.sweep = aSweep({ ...two, failuresMax: 7, minutes: 90 }, status);
    assert.equal((await cluster.look()).status.reason, 'Starting');
  });

  it('cancels its trials even if the cancel annotation has an empty value', async () => {
    const cluster = new Cluster(aSweep(two));
    await cluster.look();
    const { metadata } = cluster.sweep;
    cluster.sweep = { ...cluster.sweep, metadata: { ...metadata, annotations: { [annotations.cancelled]: '' } } };
    assertMatches(conditionText((await cluster.look()).status, 'Failed'), /^True Cancelled: .*user/);
    assertMatches(cluster.jobs.get('rates-2')?.metadata.annotations?.[annotations.cancelled], /ended/);
  });
});

describe('the jobs of a sweep', () => {
  it('are not patched by the operator if nothing has changed', async () => {
    const cluster = new Cluster(aSweep(two));
    await cluster.look();
    const { status, changes } = await cluster.look();
    assert.deepEqual(changes, []);
    assert.deepEqual(Object.keys(status).toSorted(), [
      'begunWith',
      'conditions',
      'observedGeneration',
      'reason',
      'state',
      'training',
      'trials',
      'tried',
    ]);
    assert.deepEqual(
      [status.observedGeneration, conditionText(status, 'Suspended')],
      [3, 'False NotAsked: spec.suspend is false'],
    );
  });

  it('are all cancelled if the sweep is cancelled during the test-set evaluation', async () => {
    const cluster = new Cluster(aSweep(two));
    while ((await cluster.look()).status.winner === undefined) cluster.train();
    cluster.train();
    cluster.jobs.set('digits', aJob());
    const { metadata } = cluster.sweep;
    cluster.sweep = { ...cluster.sweep, metadata: { ...metadata, annotations: { [annotations.cancelled]: '' } } };
    const { status } = await cluster.look();
    assert.deepEqual(cluster.states(), { 'rates-1': 'Cancelled', 'rates-2': 'Cancelled', digits: 'none' });
    assertMatches(
      [status.training, conditionText(status, 'Running'), conditionText(status, 'Suspended')],
      [0, /^False Cancelled:/, /^False Over:/],
    );
  });
});
