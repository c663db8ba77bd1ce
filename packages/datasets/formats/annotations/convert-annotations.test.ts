import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goldenFile } from '../../../../test/support/golden.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { ClassIndices } from './classes/class-indices.ts';
import { convertAnnotations } from './convert-annotations.ts';
import { LabelMistakes } from './label-mistakes.ts';
import type { AnnotationType } from './listed-image.ts';

const golden = goldenFile(import.meta.url);

const size = { width: 100, height: 50 };

/** Boxes or a mask of objects in an image, and what was wrong with them. */
function fitted(objects: readonly object[], wanted: AnnotationType = 'boxes') {
  const [classes, mistakes] = [new ClassIndices(), new LabelMistakes()];
  const listed = { kind: 'objects', objects } as never;
  const regions = convertAnnotations({ id: 'a.png', location: 'list' }, size, { listed, classes, mistakes, wanted });
  return { regions, names: classes.names, warnings: mistakes.warnings };
}

test('annotation cleanup clips boxes to the image and drops duplicate or empty boxes', () => {
  const box = { name: 'cat', edges: [10, 10, 20, 20] };
  const { regions, names, warnings } = fitted([
    box,
    box,
    { ...box, name: 'dog' },
    { name: 'cat', edges: [-50, -10, 20, 20] },
    { name: 'cat', edges: [90, 40, 120, 70] },
    { name: 'cat', edges: [200, 10, 220, 20] },
    { name: 'cat', edges: [5, 5, 5, 9] },
    { name: '_background_', edges: [0, 0, 9, 9] },
    { name: 'cow', edges: [1, 1, 2, 2], isIgnored: true },
  ]);
  assert.deepEqual(
    regions.kind === 'boxes' && regions.boxes.map(({ label, edges, isIgnored }) => [names[label], ...edges, isIgnored]),
    [
      ['cat', 10, 10, 20, 20, false],
      ['dog', 10, 10, 20, 20, false],
      ['cat', 0, 0, 20, 20, false],
      ['cat', 90, 40, 100, 50, false],
      ['cow', 1, 1, 2, 2, true],
    ],
  );
  golden('box problems', warnings.toSorted());
});

test('annotation warnings give the count and the first affected image for each kind of problem', () => {
  const mistakes = new LabelMistakes();
  for (const where of ['a', 'b', 'c']) mistakes.count('scaled', where);
  mistakes.count('cut', 'd');
  assert.deepEqual([mistakes.countOf('scaled'), mistakes.countOf('empty')], [3, 0]);
  assertMessages(mistakes.warnings, [/^3 images .*are rescaled.*\(first in a\)$/, /^1 object clipped .*\(in d\)$/]);
});

test('annotation deduplication keeps objects that differ in a box coordinate, mask or keypoint', () => {
  const box = { name: 'cat', edges: [0, 0, 9, 9] };
  for (const [wanted, one, other] of [
    ['boxes', {}, { edges: [0, 0, 9, 8] }],
    ['outlines', { polygons: [[0, 0, 9, 0, 9, 9]] }, { runs: { ...size, counts: [0, 9, 4991] } }],
    ['points', { points: [[1, 1, 1]] }, { points: [[2, 2, 1]] }],
  ] as const) {
    const { regions, warnings } = fitted(
      [
        { ...box, ...one },
        { ...box, ...other },
      ],
      wanted,
    );
    const ignored = regions.kind === 'boxes' && regions.boxes.map(({ isIgnored }) => isIgnored);
    assert.deepEqual([ignored, warnings], [[false, false], []], wanted);
  }
});

test('a crowd annotation is not required to have keypoints or a mask', () => {
  const crowd = { name: 'cat', edges: [0, 0, 9, 9], points: [[0, 0, 0]], isIgnored: true };
  for (const wanted of ['points', 'outlines'] as const)
    assertMessages(fitted([crowd], wanted).warnings, [/^1 object .*crowd.*\(in a\.png\)$/]);
});
