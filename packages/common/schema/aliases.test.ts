import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { aTinyJob, type Fields } from '../../../test/support/fixtures/tiny-job.ts';

const parsed = (spec: Fields) => parseJobFile(aTinyJob({ spec }), 'job.yaml').job;
const actions = { task: 'actionDetection', model: { head: undefined }, output: { metric: undefined } };
const stageWith = (metric: string) => ({
  name: 'head',
  trainable: ['head/**'],
  epochs: 9,
  advanceOn: { metric, patience: 2 },
});

for (const [standard, alias, specWith] of [
  ['matmulPrecision', 'products', (name: string) => ({ trainers: { [name]: 'bfloat16' } })],
  ['temporalCrop', 'moment', (name: string) => ({ task: 'videoClassification', data: { augment: [{ [name]: {} }] } })],
  ['focalSegments', 'focalMoments', (name: string) => ({ ...actions, train: { loss: { [name]: { gamma: 1 } } } })],
  [
    'temporalMap',
    'momentMap',
    (metric: string) => ({ ...actions, output: { metric }, train: { schedule: { stages: [stageWith(metric)] } } }),
  ],
] as const) {
  test(`the field names ${standard} and ${alias} are interchangeable in a job file`, () => {
    assert.deepEqual(parsed(specWith(standard)), parsed(specWith(alias)));
    assert.ok(JSON.stringify(parsed(specWith(standard))).includes(`"${alias}"`));
  });
}

test('a field cannot be set under both its name and its alias', () => {
  for (const spec of [
    { trainers: { products: 'float32', matmulPrecision: 'bfloat16' } },
    { ...actions, train: { loss: { focalSegments: {}, focalMoments: {} } } },
  ]) {
    assert.throws(() => parsed(spec), { code: 'JobInvalid' });
  }
});

test('an error about an aliased field uses the name written in the job file', () => {
  for (const name of ['matmulPrecision', 'products']) {
    assert.throws(() => parsed({ trainers: { engine: 'wasm', [name]: 'bfloat16' } }), {
      data: { fields: [`spec.trainers.${name}`] },
    });
  }
});
