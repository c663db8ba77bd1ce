import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Box, type GroundTruthFlags, matchBoxes, matchDetections } from './match-boxes.ts';

test('box matching uses IoU for objects, and intersection over detection area for COCO crowd regions', () => {
  const small: Box = [1, 2, 4, 6];
  const large: Box = [2, 4, 5, 7];
  // They share 3 x 4, of areas of 24 and 35.
  for (const [found, box, isIgnored, overlap] of [
    [small, large, false, 12 / 47],
    [large, small, false, 12 / 47],
    [small, large, true, 12 / 24],
    [large, small, true, 12 / 35],
  ] as const) {
    const bits = isIgnored ? { right: 0, ignored: 0b01 } : { right: 0b01, ignored: 0 };
    assert.deepEqual(matchBoxes([{ box: found, score: 1 }], [{ box, isIgnored }], [overlap, overlap + 1e-6]), [
      { score: 1, ...bits },
    ]);
  }
  const apart = matchBoxes([{ box: [0, 0, 1, 1], score: 1 }], [{ box: [2, 2, 1, 1], isIgnored: false }]);
  assert.deepEqual(apart, [{ score: 1, right: 0, ignored: 0 }]);
});

const object: GroundTruthFlags = { isIgnored: false };
const crowd: GroundTruthFlags = { isIgnored: true };
const hard: GroundTruthFlags = { isIgnored: true, isNotCrowd: true };

/** `found` lists each detection's IoU with every ground-truth object, in descending confidence. */
// biome-ignore format: a table
const cases: readonly (readonly [what: string, truths: GroundTruthFlags[], found: number[][], verdicts: string])[] = [
  ['a ground-truth object is matched at most once', [object], [[0.6], [0.9]], 'right wrong'],
  ['a detection matches the object with the highest IoU', [object, object, object], [[0.6, 0.9, 0.7], [0.6, 0, 0], [0, 0, 0.6]], 'right right right'],
  ['a detection prefers a regular object to a crowd with a higher IoU', [crowd, object], [[0.9, 0.6], [0.9, 0.6]], 'right ignored'],
  ['a crowd can match any number of detections', [crowd], [[0.6], [0.6], [0.4]], 'ignored ignored wrong'],
  ['an ignored object that is not a crowd is matched at most once', [hard], [[0.6], [0.6]], 'ignored wrong'],
  ['among ignored objects, a detection matches the highest IoU', [hard, hard], [[0.6, 0.9], [0.6, 0]], 'ignored ignored'],
  ['only the most confident detections are matched, up to the limit', [object], [[0], [0], [0], [0.9]], 'wrong wrong wrong'],
];

for (const [what, truths, found, verdicts] of cases) {
  test(what, () => {
    const results = matchDetections(
      found.map((overlaps, i) => ({ overlaps, score: 1 - i / 10 })).reverse(),
      truths.map((truth, place) => ({ ...truth, place })),
      { at: [0.5], detectionsMax: 3, similarityOf: ({ overlaps }, { place }) => overlaps[place] as number },
    );
    assert.equal(
      results.map(({ right, ignored }) => (right ? 'right' : ignored ? 'ignored' : 'wrong')).join(' '),
      verdicts,
    );
  });
}
