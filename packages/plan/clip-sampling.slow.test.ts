// The sampling of prepared video jobs, from local files, time ranges and a bucket.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, test } from 'node:test';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';
import { smallBucket } from '@thaw/datasets/remote/testing/small-bucket.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import { writeClipModel } from '../../test/support/fixtures/clip-models.ts';
import { writeVideo } from '../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { typicalVideo } from './clip-sampling.ts';
import { type PrepareOptions, prepareJob } from './prepare-job.ts';
import type { PreparedJob } from './prepared-job.ts';

const folder = await temporaryFolder({ after });
const splits = ['train', 'train', 'train', 'train', 'validation', 'validation', 'test', 'test'];

/** Writes a table with one row per entry of `splits`. `cells` returns a row's values for `columns`. */
function writeTable(name: string, columns: string, cells: (row: number) => string): Promise<void> {
  const rows = splits.map((split, row) => `${cells(row)},${'ab'[row % 2]},${split}`);
  return writeFile(path.join(folder, name), [`${columns},label,split`, ...rows].join('\n'));
}

before(async () => {
  await writeTinyModel(path.join(folder, 'model'));
  await writeClipModel(path.join(folder, 'vjepa'), 'V-JEPA 2');
  for (const row of splits.keys()) {
    await writeVideo(folder, { name: `${row}.mp4`, seconds: 7 + row, rate: '2', size: '32x24' });
    await writeFile(path.join(folder, `broken${row}.mp4`), `no video ${row}`);
  }
  await writeTable('whole.csv', 'path', (row) => `${row}.mp4`);
  await writeTable('ranges.csv', 'path,start,end', (row) => `${row}.mp4,1,3`);
  await writeTable('ends.csv', 'path,start,end', (row) => `${row}.mp4,4,`);
  await writeTable('damaged.csv', 'path', (row) => `${row === 1 ? '' : 'broken'}${row}.mp4`);
  await writeTable('broken.csv', 'path', (row) => `broken${row}.mp4`);
});

interface Changes extends Partial<PrepareOptions> {
  readonly input?: Fields;
  readonly spec?: Fields;
}

/** Prepares a job for V-JEPA 2, whose segments last 2 s. */
function prepare(source: string, { input, spec, ...options }: Changes = {}): Promise<PreparedJob> {
  const fields = {
    task: 'videoClassification',
    model: { source: 'file:vjepa', input: { preset: undefined, size: 24, ...input } },
    data: { source, split: undefined, shards: 2 },
    trainers: { max: 1 },
  };
  const jobText = aTinyJob({ spec: { ...fields, ...spec } });
  return prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: `${folder}/cache`, ...options });
}

function samplingIn({ job, graph }: PreparedJob): unknown[] {
  const { sampling, segments }: StatedSampling = job.model.preprocessing;
  return [sampling, segments, inputShapeOf(graph)[0]];
}

const gapWarnings = ({ plan: { warnings = [] } }: PreparedJob): string[] =>
  warnings.filter((one) => one.includes('miss events'));

test("the default number of segments sampled per video depends on the training videos' durations", async () => {
  for (const [table, segments] of Object.entries({ whole: 3, ranges: 1, ends: 2, damaged: 2, broken: 1 })) {
    const prepared = await prepare(`file:${table}.csv`);
    assert.deepEqual(samplingIn(prepared), ['dense', segments, 8 * segments], table);
    assert.deepEqual(gapWarnings(prepared), []);
  }
});

test('an image model used on video gets the frames of all sampled segments as a single clip', async () => {
  const model = { source: 'file:model', input: { frames: 2, segments: 3 } };
  assert.deepEqual(samplingIn(await prepare('file:whole.csv', { spec: { model } })), ['dense', 3, 6]);
});

test('videos in a bucket get the same default frame sampling as local videos', async (context) => {
  const objects: Record<string, Buffer> = {};
  for (const [row, split] of splits.entries())
    objects[`${split}/${'ab'[row % 2]}/${row}.mp4`] = await readFile(path.join(folder, `${row}.mp4`));
  const endpoint = await smallBucket(context, objects);
  assert.deepEqual(samplingIn(await prepare('s3://data', { s3: { endpoint } })), ['dense', 3, 24]);
});

test("measuring the durations of a dataset's videos fails if a video cannot be downloaded", async () => {
  const { manifest, dataRoot: root } = await prepare('file:whole.csv');
  const read: RemoteFiles['read'] = async (sample, options) => {
    assert.ok(!options?.isPreview, 'a preview does not wait for the end of an outage');
    if (sample.path === '3.mp4') throw new ThawError('BucketUnavailable', 'an outage');
    return readFile(path.join(root, sample.path));
  };
  const dataset = { manifest, root, remote: { read } } as IndexedDataset;
  await assert.rejects(typicalVideo(dataset), { code: 'BucketUnavailable' });
});

test('measuring durations skips one refused video, and fails if all are refused', async () => {
  const { manifest, dataRoot: root } = await prepare('file:whole.csv');
  const refusing = (names: RegExp) => {
    const read: RemoteFiles['read'] = async (sample) => {
      if (names.test(sample.path)) throw new ThawError('SourceNotFound', 'denied');
      return readFile(path.join(root, sample.path));
    };
    return typicalVideo({ manifest, root, remote: { read } } as IndexedDataset).then(({ seconds }) => seconds);
  };
  assert.ok(await refusing(/^3/));
  await assert.rejects(refusing(/mp4/), { code: 'SourceNotFound' });
});

test('center sampling reads only the middle of each video, and gets a warning', async () => {
  const centered = await prepare('file:whole.csv', { input: { sampling: 'center' } });
  assert.deepEqual(samplingIn(centered), [undefined, undefined, 8]);
  const [, segments] = /segments: (\d+) and model\.input\.sampling: dense$/.exec(gapWarnings(centered).join()) ?? [];
  const advised = await prepare('file:whole.csv', { input: { sampling: 'dense', segments: Number(segments) } });
  assert.deepEqual([samplingIn(advised), gapWarnings(advised)], [['dense', 3, 24], []]);
  const segmented = prepare('file:whole.csv', { input: { sampling: 'center', segments: 2 } });
  await assert.rejects(segmented, { code: 'JobInvalid', message: /input\.segments/ });
});
