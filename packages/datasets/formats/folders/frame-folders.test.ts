import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { requireFileContent, sampleFile } from '@thaw/common/data/sample-file.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from '../../guessing/guess-job.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { DataPath } from '../data-path.ts';
import { findData } from '../formats.ts';

type Naming = (kind: string, video: number, frame: number) => string;

/** Two classes of ten videos with five frames each. Every file has other bytes. */
function dataset(name: Naming): Record<string, string> {
  const names = Array.from({ length: 100 }, (_, i) => name(i % 2 ? 'wave' : 'clap', Math.floor(i / 10), (i % 10) >> 1));
  return Object.fromEntries(names.map((one) => [one, one]));
}

const inFolders: Naming = (kind, video, frame) => `${kind}/take${video}/img_0000${frame + 1}.jpg`;
const inNames: Naming = (kind, video, frame) => `${kind}/take${video}_frame_${frame}.jpg`;

async function guessed(context: TestContext, name: Naming) {
  const root = await folderWith(context, dataset(name));
  return guessJob(root);
}

test('each folder of frames is read as one video clip', async (context) => {
  const { manifest, root, counts, warnings } = await indexFiles(context, 'videoClassification', dataset(inFolders));
  assert.deepEqual([manifest.classes, counts, warnings], [['clap', 'wave'], [16, 2, 2], []]);
  assert.match(manifest.sets.train.ids.at(0) ?? '', /^clap\/take\d\/$/);
  await requireFileContent(sampleFile(manifest, root, { set: 'train', index: 0 }));
});

test('optical flow images next to video frames are reported as unused files', async (context) => {
  const files = { ...dataset(inFolders), ...dataset((...at) => inFolders(...at).replace('img', 'flow_x')) };
  const { reading, manifest } = await indexFiles(context, 'videoClassification', files);
  assert.deepEqual(
    reading.unused.map(({ name, count }) => [name, count]),
    [['**/flow_x_*.jpg', 100]],
  );
  const ignoring = await indexFiles(context, 'videoClassification', files, { ignore: ['**/flow_x_*.jpg'] });
  assert.deepEqual([ignoring.warnings, ignoring.manifest.digest], [[], manifest.digest]);
});

test('video files take precedence over frames next to them', async (context) => {
  const videos = dataset((kind, video) => `${kind}/take${video}.mp4`);
  const { manifest } = await indexFiles(context, 'videoClassification', { ...dataset(inFolders), ...videos });
  assert.ok([...manifest.sets.train.ids].every((id) => id.endsWith('.mp4')));
});

test('class folders of photos are not mistaken for folders of video frames', async (context) => {
  const photos = dataset((kind, video, frame) => `${kind}/${video}${frame}.jpg`);
  await assert.rejects(indexFiles(context, 'videoClassification', photos), {
    code: 'DataInvalid',
    message: /"clap\/"/,
  });
});

test('uploading a dataset of video frame folders includes every frame file', async (context) => {
  const root = await folderWith(context, dataset(inFolders));
  const files = await (await findData(await DataPath.at(root, 'source'), { of: clipModality })).files();
  assert.deepEqual(new Set(files), new Set(Object.keys(dataset(inFolders)).map((name) => path.join(root, name))));
});

for (const name of [inFolders, inNames]) {
  test(`image classification keeps all frames of a video in one split: ${name('wave', 1, 1)}`, async (context) => {
    const { manifest } = await indexFiles(context, 'imageClassification', dataset(name));
    const videos = splitNames.map((set) => new Set([...manifest.sets[set].ids].map((id) => /^.*take\d/.exec(id)?.[0])));
    assert.equal(
      videos.reduce((sum, { size }) => sum + size, 0),
      20,
    );
  });
}

test('image classification keeps each of many numbered sequences in one split', async (context) => {
  const dividedSequences = async (name: Naming, data = {}) => {
    const { sets } = (await indexFiles(context, 'imageClassification', dataset(name), data)).manifest;
    const sequenceOf = (id: string) => id.replace(/^(train|test)\/|\d+\.jpg$/g, '');
    const all = splitNames.flatMap((set) => [...new Set(Array.from(sets[set].ids, sequenceOf))]);
    return all.length - new Set(all).size;
  };
  const flat: Naming = (kind, video, frame) => `${kind}/video${video}_000${frame}.jpg`;
  const nested: Naming = (kind, video, frame) => `${kind}/${'abcdefghij'[video]}/${30 + 5 * frame}.jpg`;
  const leaky: Naming = (kind, video, frame) => `${frame === 1 ? 'test' : 'train'}/${flat(kind, video, frame)}`;
  for (const name of [flat, nested, leaky]) assert.equal(await dividedSequences(name), 0, name('wave', 1, 1));
  assert.ok((await dividedSequences(flat, { split: { group: 'path' } })) > 0);
  assert.ok((await dividedSequences((kind, video, frame) => `${kind}/IMG_${video}${frame}.jpg`)) > 0);
});

for (const [task, name] of [
  ['videoClassification', inFolders],
  ['videoClassification', (kind, video, frame) => `${video < 8 ? 'train' : 'val'}/${inFolders(kind, video, frame)}`],
  [
    'imageClassification',
    (kind, video, frame) => `${video < 8 ? 'train' : 'val'}/${kind}1/${(video % 8) * 5 + frame}.jpg`,
  ],
  ['imageClassification', (kind, video, frame) => `${kind}/${'abcdefghij'[video]}/${frame}.jpg`],
  ['imageClassification', (kind, video, frame) => `${kind}/batch${video}/IMG_${5 * video + frame + 3}.jpg`],
  ['imageClassification', (kind, video, frame) => `${kind}/character0${video}/070${video}_0${frame + 1}.png`],
] as const satisfies readonly (readonly [string, Naming])[]) {
  test(`the layout ${name('wave', 1, 1)} is inferred as ${task}`, async (context) => {
    assert.equal((await guessed(context, name)).task, task);
  });
}
