import assert from 'node:assert/strict';
import { test } from 'node:test';
import { smallVideo } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { decodeClip } from './decode-clip.ts';
import { resizeFilters } from './frame-size.ts';

test('resizing a frame for a center crop rounds the size down, as timm does', () => {
  const [scale, crop] = resizeFilters({ width: 8, height: 6, resize: 'crop', cropFraction: 0.7 });
  assert.match(scale ?? '', /^scale='max\(11,round\(8\*dar\)\)':'max\(8,round\(11\/dar\)\)':/);
  assert.equal(crop, 'crop=8:6');
});

test("a random crop's area, aspect ratio and offset are converted to an ffmpeg crop filter", () => {
  const window = { area: 0.25, aspect: 2, left: 0.1, top: 0.9 };
  const [crop, scale] = resizeFilters({ width: 8, height: 6, resize: 'pad', window });
  const size = "w='iw*min(1,sqrt(0.500000/dar))':h='ih*min(1,sqrt(0.125000*dar))'";
  assert.equal(crop, `crop=${size}:x='(iw-ow)*0.100000':y='(ih-oh)*0.900000'`);
  assert.match(scale ?? '', /^scale=8:6:/);
});

test('an off-center crop of a video frame is shifted along the longer side and centered on the shorter side', () => {
  const [, crop] = resizeFilters({ width: 8, height: 6, resize: 'crop', cropFraction: 0.7, crop: 1 });
  assert.equal(crop, "crop=8:6:x='(iw-ow)*if(gt(ih,8),0.5,1)':y='(ih-oh)*if(gt(ih,8),1,0.5)'");
  const [scale, pad] = resizeFilters({ width: 8, height: 6, resize: 'pad' });
  assert.match(scale ?? '', /^scale='min\(8,round\(6\*dar\)\)':'min\(6,round\(8\/dar\)\)':/);
  assert.equal(pad, 'pad=8:6:(ow-iw)/2:(oh-ih)/2');
});

for (const resize of ['squash', 'pad'] as const) {
  test(`the largest random crop of a 16:9 video is its whole frame with resize: ${resize}`, async (context) => {
    const video = await smallVideo(await temporaryFolder(context), {
      name: 'wide.mp4',
      size: '64x36',
      filter: 'drawbox=w=6:color=red:t=fill',
    });
    const wanted = { frames: 2, sampling: 'uniform', segments: 1, height: 16, width: 16, resize } as const;
    const window = { area: 1, aspect: 1, left: 0.5, top: 0.5 };
    const whole = await decodeClip(video, {}, wanted);
    assert.deepEqual(await decodeClip(video, {}, { ...wanted, window: { ...window, isRelative: true } }), whole);
    assert.notDeepEqual(await decodeClip(video, {}, { ...wanted, window }), whole);
  });
}
