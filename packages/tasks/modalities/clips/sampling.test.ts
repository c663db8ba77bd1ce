import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { clipModality } from './clips.ts';
import { type ClipSampling, gapSecondsMax, sampleTimes, samplingSentences, spansOf, totalFrames } from './sampling.ts';

const between = (min: number, max: number) => fc.double({ min, max, noNaN: true });
const counts = { frames: fc.integer({ min: 2, max: 32 }), segments: fc.integer({ min: 1, max: 16 }) };
const samplings: fc.Arbitrary<ClipSampling> = fc.oneof(
  fc.record({ ...counts, sampling: fc.constant('uniform' as const) }),
  fc.record({ ...counts, sampling: fc.constant('dense' as const), framesPerSecond: between(0.05, 60) }),
);
const ranges = fc
  .tuple(between(0, 1000), fc.oneof(between(0.01, 20), between(20, 7200)))
  .map(([start, seconds]) => ({ start, end: start + seconds }));
/** Covers the offset that sample times have against rounding. */
const toleranceSeconds = 2e-4;

test('sampled frames are evenly spaced within each segment of a video', () => {
  fc.assert(
    fc.property(samplings, ranges, between(0, 1), (clip, range, moment) => {
      const spans = spansOf(range, 0, { ...clip, moment });
      const times = spans.flatMap(sampleTimes);
      const part = (range.end - range.start) / (clip.segments ?? 1);
      const step = Math.min(part / clip.frames, 1 / (clip.framesPerSecond ?? 0));
      assert.equal(times.length, totalFrames(clip));
      assert.ok(spans.every(({ framesPerSecond }) => framesPerSecond >= 1 / gapSecondsMax));
      for (const [i, time] of times.entries()) {
        const start = range.start + Math.floor(i / clip.frames) * part;
        assert.ok(time > start && time < start + part + toleranceSeconds);
        if (i % clip.frames > 0) assert.ok(Math.abs(time - (times[i - 1] as number) - step) < 1e-6);
      }
    }),
  );
});

test("by default, sampled frames are centered in a clip's time range", () => {
  fc.assert(
    fc.property(samplings, ranges, (clip, { start, end }) => {
      const times = spansOf({ start }, end, clip).flatMap(sampleTimes);
      for (const [i, time] of times.entries())
        assert.ok(Math.abs(time + (times.at(-1 - i) as number) - start - end) < 2 * toleranceSeconds);
    }),
  );
});

for (const [clip, numbers, times] of [
  [{ frames: 4, sampling: 'uniform', segments: 1 }, [4], [1, 3, 5, 7]],
  [{ frames: 2, sampling: 'uniform', segments: 2 }, [2, 2], [1, 3, 5, 7]],
  [{ frames: 2, sampling: 'dense', segments: 2, framesPerSecond: 4 }, [2, 0.5, 2], [1.875, 2.125, 5.875, 6.125]],
  [{ frames: 2, framesPerSecond: 4 }, [2, 4], [3.875, 4.125]],
] as const) {
  test(`the frame sampling settings ${JSON.stringify(clip)} give the expected timestamps and summary text`, () => {
    assert.deepEqual(
      samplingSentences(clip)
        .match(/\d+(\.\d+)?/g)
        ?.map(Number),
      numbers,
    );
    assertNear(spansOf({}, 8, clip).flatMap(sampleTimes), times, toleranceSeconds);
  });
}

test('a job that combines sampling: uniform with the framesPerSecond option is rejected', () => {
  const pathsOf = (input: object) =>
    clipModality.problems({ input, augment: [] } as never).map(({ path }) => path.join('.'));
  assert.deepEqual(pathsOf({ sampling: 'uniform', framesPerSecond: 4 }), ['spec.model.input.framesPerSecond']);
  assert.deepEqual([pathsOf({ sampling: 'uniform' }), pathsOf({ sampling: 'dense', framesPerSecond: 4 })], [[], []]);
});
