import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import type { JobFile } from '@thaw/job/schema/job.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../setup/locations.mjs';
import { parseSweep } from './parse-sweep.ts';
import type { Settings } from './schema.ts';
import { stagesOfJob } from './stages-of-job.ts';
import { type JobStages, sweepShape } from './sweep-shape.ts';

const text = await readFile(path.join(repositoryRoot, 'examples', 'digits-sweep.yaml'), 'utf8');

function shapeOf(changed: string, stagesOf: (job: JobFile) => JobStages = stagesOfJob) {
  const parsed = parseSweep({ text: changed, fileName: 'digits-sweep.yaml', named: null, set: [] });
  return sweepShape(parsed, async ({ job }) => stagesOf(job));
}

const { job } = parse(text).spec;
/** A sweep of the same job with other parameters. */
const trying = (parameters: object, more: object = {}): string =>
  JSON.stringify({ kind: 'FineTuneSweep', spec: { job, parameters, ...more } });

describe('a sweep planned from its job files alone', () => {
  it('trains the first stage once for all trials that have the same augmentation', async () => {
    const shape = await shapeOf(text);
    assert.deepEqual([shape.sharedStages, shape.sharedEpochs, shape.epochs], [1, 8, 9]);
    assert.deepEqual([shape.order[0], shape.early], ['data.augment', ['data.augment']]);
    assert.equal(shape.metric, 'accuracy');
  });

  it('trains every stage separately per trial if a continuous hyperparameter affects all stages', async () => {
    const range = text.replace(
      /values: \[\[\{rotate.*\n/,
      'values: [[{crop: {}}]]\n    train.l2: {uniform: {min: 0, max: 1}}\n',
    );
    assert.equal((await shapeOf(range)).sharedStages, 0);
  });

  it("treats the epoch count as unbounded if a stage's length is given in steps", async () => {
    assert.equal((await shapeOf(text.replace('epochs: 9', 'steps: 900'))).epochs, Number.POSITIVE_INFINITY);
  });
});

describe('a sweep plan', () => {
  const [replicas, seed] = [{ values: [1, 2] }, { values: [1, 2, 3] }];

  it('lists the hyperparameters that affect early training stages before those that affect later ones', async () => {
    const epochs = 'train.schedule.stages[1].epochs';
    const parameters = {
      'trainers.replicas': replicas,
      [epochs]: { integers: { min: 9, max: 12 } },
      'train.seed': seed,
    };
    assert.deepEqual(await shapeOf(trying(parameters, { metric: 'macroF1' })), {
      sharedStages: 1,
      sharedEpochs: 8,
      epochs: 12,
      metric: 'macroF1',
      order: ['train.seed', epochs, 'trainers.replicas'],
      early: ['train.seed'],
    });
  });

  it('gives each trial its own run of the last training stage', async () => {
    const { stages } = job.train.schedule;
    const sharedBy = async (parameters: object) => (await shapeOf(trying(parameters))).sharedStages;
    assert.equal(await sharedBy({ 'trainers.replicas': replicas }), 1);
    const shorter = { values: [stages, stages.slice(0, 1)] };
    assert.equal(await sharedBy({ 'trainers.replicas': replicas, 'train.schedule.stages': shorter }), 0);
  });

  it("gives each trial its own run of every stage if the trials' model settings differ", async () => {
    assert.equal((await shapeOf(trying({ 'model.input.size': { values: [64, 96] } }))).sharedStages, 0);
  });

  it('budgets enough trainers, CPUs and memory for the most demanding trial', async () => {
    const reckoned = (trial: JobFile): JobStages => {
      const { seed: own } = trial.spec.train;
      const stage = { trainSeconds: 17, features: `${own}`, passSeconds: 20, isStoredBefore: false };
      const needs = { trainers: own, processors: 5 - own, memoryBytes: 10 * own };
      return { ...stagesOfJob(trial), needs, times: { startSeconds: 5, testSeconds: own, stages: [stage] } };
    };
    const { needs, times } = await shapeOf(trying({ 'train.seed': seed }, { trials: 2 }), reckoned);
    assert.deepEqual(needs, { trainers: 3, processors: 4, memoryBytes: 30 });
    assert.deepEqual(times, { startSeconds: 5, testSeconds: 2, passSeconds: 40, sharedSeconds: 0, epochSeconds: 1 });
  });
});

it("sweep trials that use different datasets cannot reuse each other's training stages", async () => {
  const { trialJob } = parseSweep({ text, fileName: 'digits-sweep.yaml', named: null, set: [] });
  const firstOf = (settings: Settings) => stagesOfJob(trialJob('one', settings).job).facts[0];
  const changes: Settings[] = [{}, { 'data.source': 'file:other' }, { retention: { source: 'file:old-task' } }];
  assert.equal(new Set(changes.map(firstOf)).size, changes.length);
});
