import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { maskChannels } from '@thaw/tasks/objectives/instance-segmentation/mask-targets.ts';
import sharp from 'sharp';
import { writeVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { createLocalizer } from './localizer.ts';

test('thaw predict rejects --draw, --masks and --score for tasks that do not support these options', async () => {
  const refused = async (task: string, options: object): Promise<string> =>
    createLocalizer({ task } as never, options, '/').then(
      () => '',
      ({ message }: Error) => message.split(':')[0] as string,
    );
  for (const [task, options, option] of [
    ['imageClassification', {}, ''],
    ['imageClassification', { draw: 'a' }, '--draw'],
    ['tokenClassification', { draw: 'a' }, '--draw'],
    ['objectDetection', { masks: 'a' }, '--masks'],
    ['instanceSegmentation', { draw: 'a', masks: './a' }, '--masks'],
    ['imageClassification', { score: 0 }, '--score'],
    ['semanticSegmentation', { score: 0.5 }, '--score'],
  ] as const) {
    assert.equal(await refused(task, options), option, `${task} ${Object.keys(options)}`);
  }
  assert.equal(await createLocalizer({ task: 'imageClassification' } as never, {}, '/'), null);
});

test('predicted masks and annotated images are written at the original image size', async (context) => {
  const cwd = await temporaryFolder(context);
  const file = path.join(cwd, 'a.png');
  await sharp({ create: { width: 4, height: 2, channels: 3, background: 'black' } }).toFile(file);
  const graph = { layers: [{ path: 'out', outputShape: [2, 2, 2] }], output: 'out' };
  const preprocessing = { ...pixelPresets.unit, width: 2, height: 2, resize: 'squash' };
  const result = { task: 'semanticSegmentation', graph, preprocessing, labels: ['background', 'road'] };
  const regions = await createLocalizer(result as never, { draw: 'drawn', masks: 'new/masks' }, cwd);
  assert.ok(regions);
  // Only the upper right of four grid cells is road.
  const outputs = Float32Array.of(1, 0, 0, 1, 1, 0, 1, 0);
  for (const name of ['x/a.jpg', 'y/a.png'])
    await regions.write({ name, file }, outputs, await regions.seen({ name, file }, outputs));
  for (const folder of ['drawn', 'new/masks'])
    assert.deepEqual((await readdir(path.join(cwd, folder))).sort(), ['a-2.png', 'a.png']);
  const mask = await sharp(path.join(cwd, 'new/masks/a.png'))
    .extractChannel(0)
    .raw()
    .toBuffer({ resolveWithObject: true });
  assert.deepEqual([mask.info.width, [...mask.data]], [4, [0, 0, 1, 1, 0, 0, 0, 0]]);
  const { channels } = await sharp(path.join(cwd, 'drawn/a.png')).stats();
  assert.ok(
    channels.slice(0, 3).some(({ max }) => max > 0),
    'the black picture has a colour on it',
  );
});

test('object detection uses the original image size and the --score threshold to decode boxes', async (context) => {
  const file = path.join(await temporaryFolder(context), 'a.png');
  await sharp({ create: { width: 8, height: 2, channels: 3, background: 'black' } }).toFile(file);
  const preprocessing = { ...pixelPresets.unit, width: 4, height: 4, resize: 'squash' };
  const result = { task: 'objectDetection', graph: { layers: [] }, preprocessing };
  const regions = await createLocalizer(result as never, { score: 0.25 }, '/');
  const { size, placement, scoreMin } = (await regions?.seen({ name: 'a', file }, new Float32Array())) ?? {};
  assert.deepEqual([size?.width, size?.height, placement?.map.xx, placement?.map.yy, scoreMin], [8, 2, 0.5, 2, 0.25]);
});

test('if a model does not support --draw, --masks or --score, the error names the tasks that do', async () => {
  for (const [option, tasks] of Object.entries({
    draw: 'videoClassification, semanticSegmentation, objectDetection, instanceSegmentation, keypointDetection, or actionDetection',
    masks: 'semanticSegmentation or instanceSegmentation',
    score: 'objectDetection, instanceSegmentation, keypointDetection, or actionDetection',
  })) {
    await assert.rejects(createLocalizer({ task: 'chat' } as never, { [option]: 1 }, '/'), {
      code: 'ModelInvalid',
      message: new RegExp(`^--${option}: .* chat; expected one of ${tasks}$`),
    });
  }
});

/** Lists the working folder after predicting images with these names. */
async function written(context: TestContext, options: object, names: readonly string[]): Promise<string[]> {
  const [cwd, file] = [await temporaryFolder(context), path.join(await temporaryFolder(context), 'a.png')];
  await sharp({ create: { width: 1, height: 1, channels: 3, background: 'black' } }).toFile(file);
  const graph = { layers: [{ path: 'out', outputShape: [1, 1, 2] }], output: 'out' };
  const preprocessing = { ...pixelPresets.unit, width: 1, height: 1, resize: 'squash' };
  const result = { task: 'semanticSegmentation', graph, preprocessing, labels: ['background', 'road'] };
  const regions = await createLocalizer(result as never, options, cwd);
  const outputs = Float32Array.of(0, 1);
  for (const name of names) await regions?.write({ name, file }, outputs, await regions.seen({ name, file }, outputs));
  return (await readdir(cwd, { recursive: true })).sort();
}

test('thaw predict writes annotated images only with --draw, and mask files only with --masks', async (context) => {
  assert.deepEqual(await written(context, {}, ['a.jpg']), []);
  assert.deepEqual(await written(context, { draw: 'drawn' }, ['a.jpg']), ['drawn', 'drawn/a.png']);
  assert.deepEqual(await written(context, { masks: 'masks' }, ['a.jpg']), ['masks', 'masks/a.png']);
});

test("action detection uses the video's duration and the --score threshold to decode segments", async (context) => {
  const file = await writeVideo(await temporaryFolder(context), { name: 'a.mp4', seconds: 2 });
  const graph = { layers: [{ path: 'out', outputShape: [8, 3] }], output: 'out' };
  const result = { task: 'actionDetection', graph, preprocessing: { windows: 4, frames: 2, framesPerSecond: 4 } };
  const regions = await createLocalizer(result as never, { score: 0.25 }, '/');
  const { size, scoreMin } = (await regions?.seen({ name: 'a', file }, new Float32Array(24))) ?? {};
  assert.deepEqual([size?.width, scoreMin], [2, 0.25]);
});

test('mask files get unique names for inputs such as x/a.jpg, y/a.jpg and a-2.jpg', async (context) => {
  const names = ['x/a.jpg', 'y/a.jpg', 'a-2.jpg', 'a-3.jpg', 'z/a.jpg'];
  assert.deepEqual(await written(context, { masks: 'm' }, names), [
    'm',
    'm/a-2-2.png',
    'm/a-2.png',
    'm/a-3.png',
    'm/a-4.png',
    'm/a.png',
  ]);
});

test('instance segmentation writes a mask with 0 for the background', async (context) => {
  const cwd = await temporaryFolder(context);
  const file = path.join(cwd, 'a.png');
  await sharp({ create: { width: 3, height: 2, channels: 3, background: 'black' } }).toFile(file);
  // The single grid cell has one class score, a box and an instance mask.
  const numbers = 1 + 4 + maskChannels.outputs;
  const graph = { layers: [{ path: 'out', outputShape: [1, 1, numbers] }], output: 'out' };
  const preprocessing = { ...pixelPresets.unit, width: 4, height: 4, resize: 'squash' };
  const regions = await createLocalizer(
    { task: 'instanceSegmentation', graph, preprocessing } as never,
    { masks: 'm', score: 0.9 },
    cwd,
  );
  const outputs = new Float32Array(numbers);
  await regions?.write({ name: 'a', file }, outputs, await regions.seen({ name: 'a', file }, outputs));
  const mask = await sharp(path.join(cwd, 'm/a.png')).extractChannel(0).raw().toBuffer();
  assert.deepEqual([...mask], [0, 0, 0, 0, 0, 0]);
});
