import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import { SampleList } from '../../../sample-list.ts';
import { annotatedClasses } from './annotated-classes.ts';

/** Each sample has a box for each of its classes. */
function listed(names: readonly string[], samples: readonly (readonly number[])[]): SampleList {
  const list = new SampleList('/data');
  for (const [i, labels] of samples.entries()) {
    const boxes = labels.map((label) => ({ label, edges: [0, 0, 5, 5] as const, isIgnored: false }));
    const regions = packAnnotations({ kind: 'boxes', width: 9, height: 9, boxes });
    list.push({ id: `${i}.png`, file: `/data/${i}.png`, label: '', regions });
  }
  list.annotationClasses = names;
  return list;
}

const asked = { labels: 'boxes', location: '/data' } as const;

test('classes without any annotation are left out of the class list', () => {
  const list = listed(['zebra', 'unused', 'ant', 'background'], [[0, 3], [2], [0]]);
  assert.deepEqual(annotatedClasses(list, ['train', 'train', 'test'], asked), ['background', 'ant', 'zebra']);
  assert.deepEqual(annotatedClasses(list, ['train', 'train', 'test'], { ...asked, labels: 'classes' }), []);
});

test('an annotated dataset is rejected if it has no annotations or a class is absent from training', () => {
  const list = listed(['cat', 'dog'], [[0], [1]]);
  assert.throws(() => annotatedClasses(list, ['train', 'test'], asked), /no image with dog .*training/);
  assert.throws(() => annotatedClasses(listed([], [[], []]), ['train', 'test'], asked), /\/data has no annotations/);
  const one = listed(['road'], [[0], [0]]);
  assert.deepEqual(annotatedClasses(one, ['train', 'test'], asked), ['road']);
  assert.throws(() => annotatedClasses(one, ['train', 'test'], { ...asked, labels: 'masks' }), /one class \("road"\)/);
});

test('the error about classes missing from the training set lists at most five of them', () => {
  const list = listed([...'gfedcba'], [[0], [1, 2, 3, 4, 5, 6]]);
  assert.throws(() => annotatedClasses(list, ['train', 'validation'], { ...asked, labels: 'moments' }), {
    message: /^spec\.data\.split: .*no video with a, b, c, d, e in /,
  });
  assert.deepEqual(annotatedClasses(list, ['train', 'validation'], { ...asked, labels: 'answers' }), [...'abcdefg']);
});

test('the error for a dataset without annotations names the expected annotation type', () => {
  const classesOf = (labels: LabelKind) => annotatedClasses(listed([], [[]]), ['train'], { ...asked, labels });
  for (const [labels, expected] of [
    ['boxes', 'bounding boxes'],
    ['masks', 'two classes'],
    ['moments', 'action segments'],
  ] as const)
    assert.throws(() => classesOf(labels), {
      message: new RegExp(`^spec.data.source: /data .*expected .*${expected}`),
    });
  for (const labels of ['numbers', 'replies', 'none'] as const) assert.deepEqual(classesOf(labels), []);
});
