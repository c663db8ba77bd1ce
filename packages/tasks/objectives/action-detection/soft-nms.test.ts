import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { type Candidate, scoreMin, softNms } from './soft-nms.ts';

/** Reference Soft-NMS, as published: repeatedly takes the global maximum. */
function slowly(candidates: readonly Candidate[]): Candidate[] {
  const [best, ...others] = candidates.filter(({ score }) => score >= scoreMin).sort((a, b) => b.score - a.score);
  if (!best) return [];
  const lowered = others.map((one) => {
    const both = Math.max(0, Math.min(one.end, best.end) - Math.max(one.start, best.start));
    const share = both / (one.end - one.start + best.end - best.start - both);
    return one.label === best.label ? { ...one, score: one.score * Math.exp(-(share ** 2) / 0.3) } : one;
  });
  return [best, ...slowly(lowered)];
}

const candidates = fc
  .uniqueArray(
    fc.record({
      label: fc.integer({ min: 0, max: 2 }),
      thousandths: fc.integer({ min: 1, max: 999 }),
      start: fc.integer({ min: 0, max: 60 }),
      length: fc.integer({ min: 1, max: 20 }),
    }),
    { selector: ({ thousandths }) => thousandths, maxLength: 60, size: 'max' },
  )
  .map((all) =>
    all.map(({ label, thousandths, start, length }) => {
      return { label, score: thousandths / 1000, start, end: start + length };
    }),
  );

test('the optimized Soft-NMS gives the same result as a reference that compares all pairs', () => {
  const rounded = (all: readonly Candidate[]) => all.map((one) => ({ ...one, score: one.score.toFixed(9) }));
  fc.assert(
    fc.property(candidates, (all) => {
      assert.deepEqual(rounded(softNms(all)), rounded(slowly(all)));
    }),
    { seed: 5, numRuns: 200 },
  );
});
