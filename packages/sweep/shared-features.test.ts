import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseSweep } from './parse-sweep.ts';
import { trialJobWithSharedFeatures } from './shared-features.ts';

const stage = 'train.schedule.stages[1].trainable';

function cacheOf(parameters: object, settings: Readonly<Record<string, unknown>>, trainers: object = {}): unknown {
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 1 },
    { name: 'blocks', trainable: ['head/**', 'last(1)'], epochs: 1 },
  ];
  const job = {
    task: 'imageClassification',
    model: { source: 'file:model' },
    data: { source: 'file:photos' },
    train: { schedule: { stages } },
    trainers,
  };
  const text = JSON.stringify({ kind: 'FineTuneSweep', spec: { job, parameters } });
  const parsed = parseSweep({ text, fileName: 'sweep.yaml', named: null, set: [] });
  const given = trialJobWithSharedFeatures(parsed, { number: 1, settings }) as {
    readonly spec: { readonly trainers?: { readonly cache?: unknown } };
  };
  return given.spec.trainers?.cache;
}

it('a sweep trial also caches features for trials that unfreeze a different number of blocks', () => {
  const blocks = { [stage]: { values: [['last(1)'], ['last(2)'], ['ranked(2)']] } };
  assert.deepEqual(cacheOf(blocks, { [stage]: ['last(1)'] }), { alsoFor: [['last(2)']] });
  assert.deepEqual(cacheOf(blocks, { [stage]: ['last(2)'] }, { cache: { disk: '1Gi' } }), {
    disk: '1Gi',
    alsoFor: [['last(1)']],
  });
  const alsoFor = [['last(3)']];
  assert.deepEqual(cacheOf(blocks, { [stage]: ['last(1)'] }, { cache: { alsoFor } }), { alsoFor }, 'the user said it');
});

it('a sweep trial caches no extra features if the other trials need the same ones or use another model', () => {
  assert.equal(cacheOf({ 'train.l2': { values: [0, 0.1] } }, { 'train.l2': 0 }), undefined);
  const adapters = { 'model.adapters': { values: [{ rank: 4 }, { rank: 8 }] } };
  assert.equal(cacheOf(adapters, { 'model.adapters': { rank: 4 } }), undefined);
  const models = { 'model.source': { values: ['file:a', 'file:b'] }, [stage]: { values: [['last(1)'], ['last(2)']] } };
  assert.equal(cacheOf(models, { 'model.source': 'file:b', [stage]: ['last(1)'] }), undefined);
});

it('in a sweep over schedule presets, the linear-probe trial also caches features for the ULMFiT trial', () => {
  const presets = { 'train.schedule': { values: [{ preset: 'linear-probe' }, { preset: 'ulmfit' }] } };
  assert.deepEqual(cacheOf(presets, { 'train.schedule': { preset: 'linear-probe' } }), {
    alsoFor: [
      ['head/**', 'last(1)'],
      ['head/**', 'last(2)'],
    ],
  });
});
