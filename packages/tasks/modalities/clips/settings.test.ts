import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ffmpegVersion } from '@thaw/common/environment/ffmpeg-program.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import sharp from 'sharp';
import { pixelPresets } from '../images/settings.ts';
import { videoModality } from '../videos/videos.ts';
import { clipModality } from './clips.ts';
import type { ClipInput } from './input-fields.ts';
import { clipRules } from './settings.ts';

const [ofImages, ofClips] = [[6, 8, 3], [4, 6, 8, 3]]; // biome-ignore format: a table
const model = (shape: readonly number[], stated: object = {}) => {
  return { source: 'file:a', graph: layerChain(shape), stated: { ...pixelPresets.unit, ...stated } };
};
const said = <Input extends ClipInput>(input: Input) => ({ source: 'file:a', input, augment: [] });

test("a clip's frame count comes from the job if set, else from the model's input shape, else its metadata", () => {
  const stated = { frames: 10, framesPerSecond: 4 };
  for (const [input, facts, expected] of [
    [{}, model(ofImages), [16, 12.5]],
    [{}, model(ofImages, stated), [10, 4]],
    [{}, model(ofClips, stated), [4, 4]],
    [{ frames: 2, framesPerSecond: 1 }, model(ofClips, stated), [2, 1]],
  ] as const) {
    const { frames, framesPerSecond, height, width } = clipModality.resolve(said(input), facts).settings;
    assert.deepEqual([frames, framesPerSecond, height, width], [...expected, 6, 8]);
  }
});

test('a video task rejects a model whose input is neither a clip nor an image', () => {
  for (const shape of [[16], [8, 3], [6, 8, 1], [2, ...ofClips]]) {
    const message = new RegExp(`takes an input of shape \\[${shape}\\]; expected \\[frames`);
    assert.throws(() => clipModality.resolve(said({}), model(shape)), { code: 'ModelInvalid', message });
  }
  assert.deepEqual(
    [ofImages, ofClips].map((shape) => clipModality.likely(model(shape)) !== null),
    [false, true],
  );
});

test('a job that sets only the height or only the width does not determine the video input shape', () => {
  for (const input of [{ height: 6 }, { width: 8 }]) assert.equal(clipModality.wantedShape(input), undefined);
  assert.deepEqual(
    [{ frames: 4 }, { size: 8 }, { frames: 4, height: 6, width: 8 }].map((input) => clipModality.wantedShape(input)),
    [undefined, [16, 8, 8, 3], ofClips],
  );
});

test('clip augmentations keep the order given in the job', () => {
  const augment = [{ flip: { axis: 'vertical' } }, { moment: {} }] as const;
  const settled = clipModality.resolve({ ...said({}), augment }, model(ofClips));
  assert.deepEqual(settled.augment, [{ kind: 'flip', axis: 'vertical' }, { kind: 'moment' }]);
  assert.deepEqual(settled.warnings, []);
  const graph = layerChain(ofClips, ['first', 'Rescaling', { scale: 1 / 255 }]);
  assert.match(clipModality.resolve(said({}), { ...model(ofClips), graph }).warnings.join(), /rescales.* layer first/);
});

test('the clip cache key depends on size, resize mode and frame sampling, but not on pixel normalization', async () => {
  const { settings } = clipModality.resolve(said({ resize: 'crop' }), model(ofClips));
  const keyOf = async (more: object) =>
    (await clipModality.open({ settings: { ...settings, ...more }, augment: [] })).key;
  const others = [{ height: 7 }, { width: 7 }, { resize: 'pad' }, { cropFraction: 0.9 }, { frames: 5 }];
  for (const more of [...others, { framesPerSecond: 5 }])
    assert.notEqual(await keyOf(more), await keyOf({}), JSON.stringify(more));
  assert.equal(await keyOf({ ...pixelPresets.caffe, cropFraction: 1 }), await keyOf({}));
});

test('common video file extensions are recognized as video samples', () => {
  for (const ending of 'mp4 m4v mov avi mkv webm mpg mpeg ts mts wmv flv ogv 3gp'.split(' ')) {
    assert.ok(clipModality.extensions.has(`.${ending}`), ending);
  }
});

test('a long video is split into windows that are each preprocessed like a standalone clip', () => {
  const settled = (input: object) =>
    videoModality.resolve(said({ framesPerSecond: 2.5, ...input }), model(ofClips)).settings;
  const ofClip = clipModality.resolve(said({ framesPerSecond: 2.5 }), model(ofClips)).settings;
  assert.deepEqual(videoModality.windows?.(settled({ windows: 5 })), { count: 5, seconds: 1.6, settings: ofClip });
  assert.match(videoModality.describe(settled({})), /^32 windows, each 4 frames at 2\.5 fps, 6 x 8 pixels/);
});

test("a clip's preview image shows up to four evenly spaced frames side by side", async () => {
  for (const [frames, shown] of [
    [1, [0]],
    [3, [0, 1, 2]],
    [9, [0, 3, 5, 8]],
  ] as const) {
    // biome-ignore format: a table
    const { settings } = clipModality.resolve(said({ frames, height: 1, width: 2 }), model(ofImages));
    const row = Uint8Array.from({ length: frames * 6 }, (_, i) => i);
    const pixels = await sharp(await clipModality.preview(row, settings))
      .removeAlpha()
      .raw()
      .toBuffer();
    assert.deepEqual(
      [...pixels],
      shown.flatMap((frame) => [...row.subarray(6 * frame, 6 * frame + 6)]),
    );
  }
});

test('the clip cache key includes the versions of the frame sampling code and of ffmpeg', async () => {
  const { key } = await clipModality.open(clipModality.resolve(said({}), model(ofClips)));
  assert.ok(key.includes(clipRules) && key.includes(ffmpegVersion), key);
});

test('saved video preprocessing settings are rejected if their frame count or frame rate is invalid', () => {
  const { settings } = clipModality.resolve(said({ frames: 1, framesPerSecond: 0.5 }), model(ofImages));
  assert.deepEqual(clipModality.stored.parse(settings), settings);
  for (const wrong of [{ frames: 0 }, { frames: 1.5 }, { frames: undefined }, { framesPerSecond: 0 }]) {
    assert.equal(clipModality.stored.safeParse({ ...settings, ...wrong }).success, false, JSON.stringify(wrong));
  }
  assert.doesNotMatch(clipModality.describe(pixelPresets.unit), /frames/);
});
