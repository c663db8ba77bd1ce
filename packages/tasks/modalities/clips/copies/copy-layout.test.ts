import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../../../test/support/fast-check.ts';
import { sampleTimes, spansOf } from '../sampling.ts';
import type { ClipSettings } from '../settings.ts';
import { copyFormat, type SegmentSampling, shiftedFrames, viewAt } from './copy-layout.ts';

const dense = { sampling: 'dense', frames: 8, segments: 3, framesPerSecond: 4 } as const;
const settings = { ...dense, height: 224, width: 224, resize: 'squash' } as ClipSettings;
const timesOf = (clip: SegmentSampling, seconds: number) => spansOf({}, seconds, clip).flatMap(sampleTimes);

function viewTimes(clip: SegmentSampling, seconds: number, moment?: number): number[] {
  const { sampling, grid } = shiftedFrames(clip, seconds);
  const { first, last, period } = viewAt(grid, clip.frames, moment);
  const isInView = (n: number) => n >= first && n <= last && (n - first) % grid.stride === 0;
  return timesOf(sampling, seconds).filter((_, n) => isInView(n % period));
}

test("a copy's views are shifts of the plain clip within the video, in at most three times its frames", () => {
  const counts = { frames: fc.integer({ min: 2, max: 32 }), segments: fc.integer({ min: 1, max: 4 }) };
  const clips = fc.oneof(
    fc.record({ ...counts, sampling: fc.constant('uniform' as const) }),
    fc.record({ ...counts, sampling: fc.constant('dense' as const), framesPerSecond: fc.constantFrom(0.1, 4, 12.5) }),
  );
  const tenths = fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: 72_000 }));
  const property = fc.property(clips, tenths, fc.constantFrom(0, 0.3, 0.7, 1), (clip, length, moment) => {
    const seconds = length / 10;
    const plain = timesOf(clip, seconds);
    const shifts = (times: number[]) => times.map((time, k) => time - (plain[k] as number));
    const view = viewTimes(clip, seconds, moment);
    const [shift = 0, ...others] = shifts(view);
    assert.ok(timesOf(shiftedFrames(clip, seconds).sampling, seconds).length <= 3 * plain.length);
    assert.ok(shifts(viewTimes(clip, seconds)).every((one) => Math.abs(one) < 1e-6));
    assert.deepEqual([view.length, Math.sign(shift)], [plain.length, Math.sign(moment - 0.5)]);
    assert.ok(others.every((one) => Math.abs(one - shift) < 1e-6));
    assert.ok(view.every((time) => time > 0 && time < seconds));
  });
  fc.assert(property, { numRuns: 300 });
});

test('the copy of a 10 s video has 36 frames of 224 x 224 in 545 kB with the default augmentation', () => {
  const format = copyFormat(settings, [{ kind: 'moment' }, { kind: 'crop', area: [0.85, 1], aspect: [0.85, 1.18] }]);
  assert.deepEqual([format?.height, format?.width, format?.bytes], [224, 224, 544_768]);
  assert.equal(timesOf(shiftedFrames(dense, 10).sampling, 10).length, 36);
});

test("a copy without augmentation has the model's size, and does not depend on its normalization", () => {
  const format = copyFormat(settings, []);
  assert.deepEqual([format?.height, format?.width, format?.hasShifts], [224, 224, false]);
  assert.deepEqual(copyFormat({ ...settings, mean: [1, 2, 3] } as ClipSettings, []), format);
});
