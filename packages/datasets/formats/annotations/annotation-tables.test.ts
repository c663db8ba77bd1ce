import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from '../../guessing/guess-job.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { hubParquet } from '../../testing/record-files.ts';
import { drawFiles, noise, stripes } from './testing/draw-files.ts';

const rowsOf = <Row>(length: number, rowOf: (i: number) => Promise<Row> | Row): Promise<Row[]> =>
  Promise.all(Array.from({ length }, (_, i) => rowOf(i)));

const objects = (i: number) => ({ bbox: [[5, 1, 2 + (i % 4), 4]], category: [i % 2] });
const features = {
  objects: { _type: 'Sequence', feature: { category: { _type: 'ClassLabel', names: ['cap', 'glove'] } } },
};

test('a sharded Parquet detection dataset matches each embedded image with its own boxes', async (context) => {
  const shard = async (name: string, length: number) => {
    const rows = await rowsOf(length, async (i) => {
      const bytes = name === 'train' && i === 3 ? null : await noise(`data/${name}.parquet:${i + 1}`);
      return { image_id: i, image: { bytes, path: null }, objects: objects(i) };
    });
    return [`data/${name}.parquet`, hubParquet(rows, features)];
  };
  const files = Object.fromEntries([await shard('train', 20), await shard('validation', 8), await shard('test', 6)]);
  const { manifest, root, counts, missing } = await indexFiles(context, 'objectDetection', files, {
    maxBadSamples: 0.1,
  });
  assert.deepEqual([manifest.classes, counts, missing], [['cap', 'glove'], [19, 8, 6], ['data/train.parquet:4']]);
  for (const [index, id] of [...manifest.sets.train.ids].entries()) {
    const row = Number(id.split(':')[1]) - 1;
    assert.deepEqual(
      Buffer.from(await readSampleFile(sampleFile(manifest, root, { set: 'train', index }))),
      await noise(id),
    );
    const regions = unpackAnnotations(manifest.sets.train.regions?.at(index) as Uint8Array);
    const boxes = regions.kind === 'boxes' ? regions.boxes.map(({ label, edges }) => [label, ...edges]) : [];
    assert.deepEqual(boxes, [[row % 2, 5, 1, 7 + (row % 4), 5]]);
  }
  const folder = await folderWith(context, files);
  assert.equal((await guessJob(folder)).task, 'objectDetection');
});

test("image paths in a Parquet file are resolved against the file's folder or its parent folder", async (context) => {
  const images = await drawFiles(30, (i) => ({ [`images/${i}.png`]: noise(`${i}`) }));
  const image = (i: number) => ({ bytes: null, path: `images/${i}.png` });
  for (const table of ['train.parquet', 'data/train.parquet']) {
    for (const [task, labelsOf] of [
      ['imageClassification', (i: number) => ({ label: i % 2 })],
      ['objectDetection', (i: number) => ({ objects: objects(i) })],
    ] as const) {
      const rows = await rowsOf(30, (i) => ({ image: image(i), ...labelsOf(i) }));
      const { manifest, counts, warnings } = await indexFiles(context, task, { ...images, [table]: hubParquet(rows) });
      assert.deepEqual([counts.reduce((a, b) => a + b), warnings], [30, []], `${task} in ${table}`);
      assert.match(manifest.sets.train.paths.at(0) ?? '', /^images\/\d+\.png$/);
    }
  }
});

test('a Parquet image column may mix embedded images and file paths', async (context) => {
  const rows = await rowsOf(30, async (i) => ({
    image: i === 0 ? { bytes: null, path: 'a.png' } : { bytes: await noise(`${i}`), path: `${i}.png` },
    label: i % 2,
  }));
  const files = { 'train.parquet': hubParquet(rows), 'a.png': await noise('a') };
  assert.deepEqual((await indexFiles(context, 'imageClassification', files)).missing, []);
});

test('segmentation masks embedded in Parquet files are read', async (context) => {
  const shard = async (name: string, length: number) => {
    const rows = await rowsOf(length, async (i) => ({
      pixel_values: { bytes: await noise(`${name} ${i}`), path: null },
      annotation: { bytes: name === 'test' ? null : await stripes([0, 1, 2]), path: null },
    }));
    return [`data/${name}-00000-of-00001.parquet`, hubParquet(rows)];
  };
  const shards = [await shard('train', 20), await shard('validation', 8), await shard('test', 6)];
  const files = { ...Object.fromEntries(shards), 'classes.txt': 'background\nroad\ncar' };
  const { manifest, counts, warnings } = await indexFiles(context, 'semanticSegmentation', files);
  assert.deepEqual(
    [manifest.classes, counts],
    [
      ['background', 'car', 'road'],
      [20, 4, 4],
    ],
  );
  assertMessages(warnings, [/test-00000.*needs masks/]);
  const folder = await folderWith(context, files);
  assert.equal((await guessJob(folder)).task, 'semanticSegmentation');
});
