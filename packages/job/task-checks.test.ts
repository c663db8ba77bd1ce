import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { z } from 'zod';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { parseJobFile } from './parse.ts';
import { inapplicableFields, taskProblems } from './task-checks.ts';

test("input and augmentation options that do not apply to the task's data type are rejected by name", () => {
  const changes = {
    spec: { model: { input: { size: 32 } }, data: { augment: [{ flip: {} }, { rotate: { degrees: 5 } }] } },
  };
  const { spec } = parseJobFile(aTinyJob(changes), 'job.yaml').job;
  assert.deepEqual(inapplicableFields(spec, imageModality.fields), []);
  const sounds = {
    input: z.strictObject({ size: z.int(), seconds: z.number() }),
    augment: { rotate: z.strictObject({}) },
  };
  assert.deepEqual(inapplicableFields(spec, sounds), [
    { path: ['model', 'input', 'preset'], message: 'found preset; expected size, seconds' },
    { path: ['data', 'augment', 0, 'flip'], message: 'found flip; expected rotate' },
  ]);
});

/** The problems that these fields cause in a job of another task, with their paths. */
function problemsOf(task: string, changes: Fields): readonly string[] {
  const { spec } = parseJobFile(aTinyJob({ spec: changes }), 'job.yaml').job;
  const { head: _, ...model } = spec.model;
  const asked = { ...spec, model: { ...model, ...(changes.head !== undefined && { head: changes.head }) }, task };
  return taskProblems(asked as never).map(({ path, message }) => `${path.slice(1).join('.')}: ${message}`);
}

const plain: Fields = { output: { metric: undefined }, model: { input: undefined }, train: { schedule: undefined } };

test('mixup, CutMix, class weights and calibration are rejected for tasks that do not support them', () => {
  const mixed = { mixup: {}, cutmix: {}, schedule: undefined };
  const found = (task: string) => problemsOf(task, { ...plain, train: mixed }).map((text) => text.split(':')[0]);
  assert.deepEqual(found('imageClassification'), []);
  assert.deepEqual(found('regression'), []);
  assert.deepEqual(found('imageTagging'), []);
  assert.deepEqual(found('semanticSegmentation'), ['train.cutmix']);
  assert.deepEqual(found('objectDetection'), ['train.cutmix', 'train.mixup']);
  const weighed = {
    ...plain,
    train: { classWeights: { balanced: {} }, schedule: undefined },
    output: { calibrate: 'temperature', metric: undefined },
  };
  assert.deepEqual(problemsOf('imageClassification', weighed), []);
  assert.match(
    problemsOf('regression', weighed).join('\n'),
    /^train\.classWeights: .*regression\noutput\.calibrate: .*temperature.*regression$/,
  );
});

test('a regression job rejects classification losses and metrics', () => {
  const metric = (name: string) => problemsOf('regression', { ...plain, output: { metric: name } });
  assert.deepEqual(metric('loss'), []);
  assert.match(metric('accuracy')[0] ?? '', /^output\.metric: found accuracy; expected loss, .*because the task is/);
  const loss = { ...plain, train: { loss: { crossEntropy: {} }, schedule: undefined } };
  assert.match(problemsOf('regression', loss)[0] ?? '', /^train\.loss\.crossEntropy: found crossEntropy; expected /);
  const stage = { name: 'a', trainable: ['head/**'], epochs: 1, advanceOn: { metric: 'accuracy' } };
  const [watched = ''] = problemsOf('regression', { ...plain, train: { schedule: { stages: [stage] } } });
  assert.match(watched, /^train\.schedule\.stages\.0\.advanceOn\.metric: found accuracy/);
});

test('test-time augmentation is allowed only for image and video classification and tagging', () => {
  const found = (task: string, testViews: Fields) =>
    problemsOf(task, { ...plain, task: 'videoClassification', data: { testViews } });
  for (const task of ['videoClassification', 'videoTagging']) assert.deepEqual(found(task, { clips: 5, crops: 3 }), []);
  for (const task of ['imageClassification', 'imageTagging']) assert.deepEqual(found(task, { crops: 3 }), []);
  assert.match(found('imageTagging', { clips: 2 }).join('\n'), /^data\.testViews\.clips: .*2 clips.*imageTagging$/);
  for (const task of ['textClassification', 'regression', 'objectDetection', 'actionDetection']) {
    assert.match(found(task, { crops: 3 }).join('\n'), new RegExp(`^data.testViews: .*${task}$`));
  }
});

test('a job is rejected if its head layers or label columns do not fit its task', () => {
  const changes = { ...plain, model: { input: undefined, head: [{ dropout: { rate: 0.1 } }, { flatten: {} }] } };
  const { spec } = parseJobFile(aTinyJob({ spec: changes }), 'job.yaml').job;
  const found = (task: typeof spec.task, more: object = {}) =>
    taskProblems({ ...spec, task, ...more }).map(
      ({ path, message }) => `${path.slice(1).join('.')}: ${message.split(';')[0]}`,
    );
  assert.deepEqual(found('objectDetection'), ['model.head.1: found flatten']);
  const data = { ...spec.data, columns: { labels: 'tags' } };
  assert.deepEqual(found('imageTagging', { data }), []);
  assert.deepEqual(found('imageClassification', { data }), ['data.columns.labels: found labels']);
  const separated = { ...spec.data, columns: { separator: '|' } };
  assert.deepEqual(found('regression', { data: separated }), ['data.columns.separator: found separator']);
});

test('text tasks reject mixup and CutMix of pixels, but text classification accepts mixup of features', () => {
  const ofMixing = (task: string, train: Fields) => problemsOf(task, { train }).filter((one) => /mix/.test(one));
  for (const kind of ['mixup', 'cutmix']) {
    assert.match(
      ofMixing('textClassification', { [kind]: {} }).join('\n'),
      new RegExp(`^train.${kind}: .*pixels.*at: boundary.*$`),
    );
  }
  assert.deepEqual(ofMixing('textClassification', { mixup: { at: 'boundary' } }), []);
  assert.deepEqual(ofMixing('imageClassification', { mixup: {}, cutmix: {} }), []);
  assert.match(ofMixing('tokenClassification', { mixup: {} }).join('\n'), /^train\.mixup: .*expected none.*$/);
});
