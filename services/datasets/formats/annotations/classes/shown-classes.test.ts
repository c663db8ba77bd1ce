import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packRegions } from '@thaw/common/data/regions.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import { SampleList } from '../../../sample-list.ts';
import { shownClasses } from './shown-classes.ts';

/** Each sample has a box for each of its classes. */
function listed(names: readonly string[], samples: readonly (readonly number[])[]): SampleList {
  const list = new SampleList('/data');
  for (const [i, labels] of samples.entries()) {
    const boxes = labels.map((label) => ({ label, edges: [0, 0, 5, 5] as const, isIgnored: false }));
    const regions = packRegions({ kind: 'boxes', width: 9, height: 9, boxes });
    list.push({ id: `${i}.png`, file: `/data/${i}.png`, label: '', regions });
  }
  list.regionNames = names;
  return list;
}

const asked = { labels: 'boxes', place: '/data' } as const;

test('classes are those that samples show, by name, and background is the first', () => {
  const list = listed(['zebra', 'unused', 'ant', 'background'], [[0, 3], [2], [0]]);
  assert.deepEqual(shownClasses(list, ['train', 'train', 'test'], asked), ['background', 'ant', 'zebra']);
  assert.deepEqual(shownClasses(list, ['train', 'train', 'test'], { ...asked, labels: 'classes' }), []);
});

test('a class that nothing is learned of is refused, and so is a set without any', () => {
  const list = listed(['cat', 'dog'], [[0], [1]]);
  assert.throws(() => shownClasses(list, ['train', 'test'], asked), /found no picture with dog in the training set/);
  assert.throws(
    () => shownClasses(listed([], [[], []]), ['train', 'test'], asked),
    /\/data shows nothing that has a label/,
  );
  const one = listed(['road'], [[0], [0]]);
  assert.deepEqual(shownClasses(one, ['train', 'test'], asked), ['road']);
  assert.throws(
    () => shownClasses(one, ['train', 'test'], { ...asked, labels: 'masks' }),
    /shows one class only \("road"\)/,
  );
});

test('five of the classes that training lacks are named, in their order, with what they were looked for in', () => {
  const list = listed([...'gfedcba'], [[0], [1, 2, 3, 4, 5, 6]]);
  assert.throws(() => shownClasses(list, ['train', 'validation'], { ...asked, labels: 'moments' }), {
    message:
      'spec.data.split: found no video with a, b, c, d, e in the training set; expected every class in the training set',
  });
  assert.deepEqual(shownClasses(list, ['train', 'validation'], { ...asked, labels: 'answers' }), [...'abcdefg']);
});

test('a set without labels is told what its task needs, unless these have no places', () => {
  const classesOf = (labels: Objective['labels']) => shownClasses(listed([], [[]]), ['train'], { ...asked, labels });
  for (const [labels, expected] of [
    ['boxes', 'objects with their boxes'],
    ['masks', 'two classes or more'],
    ['moments', 'moments with start, end and class'],
  ] as const)
    assert.throws(() => classesOf(labels), {
      message: `spec.data.source: /data shows nothing that has a label; expected ${expected}`,
    });
  for (const labels of ['numbers', 'replies', 'none'] as const) assert.deepEqual(classesOf(labels), []);
});
