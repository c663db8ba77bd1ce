// Video classification with an image model through the CLI. A CSV file lists the segments, and one video is corrupt.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { reportIn, trainedBy } from '../support/determinism.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { smallVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { forgetWriters, ownCache } from '../support/own-cache.ts';
import { thawOutput } from '../support/thaw-process.ts';
import { trainedTwice } from '../support/trained-twice.ts';

const folder = await temporaryFolder({ after });

const videos = 12;
const broken = 5;

before(async () => {
  await writeTinyModel(path.join(folder, 'model'));
  const rows = ['path,start,end,label'];
  for (let i = 0; i < videos; i++) {
    // Brightness increases with every frame, so early and late segments differ.
    const video = await smallVideo(folder, { name: `${i}.mp4`, filter: `drawbox=x=${3 * i}:w=9:color=red:t=fill` });
    if (i === broken) await writeFile(path.join(folder, `${i}.mp4`), video.subarray(0, video.length / 2));
    rows.push(`${i}.mp4,0,0.8,early`, `${i}.mp4,1.2,2,late`);
  }
  await writeFile(path.join(folder, 'segments.csv'), rows.join('\n'));
  const job = aTinyJob({
    spec: {
      task: 'videoClassification',
      model: { input: { frames: 4, framesPerSecond: 10 } },
      data: {
        source: 'file:segments.csv',
        maxBadSamples: 0.5,
        augment: [{ moment: {} }, { crop: { area: [0.8, 1] } }],
        views: 2,
      },
      train: {
        microBatch: 2,
        schedule: { stages: [{ name: 'all', trainable: ['**'], epochs: 16, learningRate: 0.003 }] },
      },
      // The accuracy of two validation clips can be perfect by chance.
      output: { metric: 'loss' },
    },
  });
  await writeFile(path.join(folder, 'job.yaml'), job);
});

it('video classification learns a synthetic task, with bitwise identical weights for 1 and 3 trainers', async () => {
  const one = await trainedBy([1, 3], folder);
  assert.deepEqual(
    one.badSamples.listed.map(({ id, reason }) => [id, reason]).sort(),
    ['0-0.8', '1.2-2'].map((segment) => [
      `${broken}.mp4 ${segment}`,
      'the file is truncated: copy it again (moov atom not found)',
    ]),
  );
  const { accuracy } = one.test as unknown as Readonly<Record<string, number>>;
  assert.ok((accuracy as number) >= 0.75, `accuracy ${accuracy}`);
});

it('a V-JEPA 2 model learns to classify video segments, first with its head and then with its last block', async () => {
  await writeClipModel(path.join(folder, 'vjepa'), 'V-JEPA 2');
  const job = aTinyJob({
    spec: {
      task: 'videoClassification',
      model: {
        source: 'file:vjepa',
        input: { preset: undefined, frames: 4, size: 24, framesPerSecond: 10 },
        head: [{ attentivePooling: { heads: 4 } }],
      },
      data: { source: 'file:segments.csv', maxBadSamples: 0.5 },
      train: { microBatch: 2 },
    },
  });
  await writeFile(path.join(folder, 'vjepa.yaml'), job);
  const [{ test, stages }] = await trainedTwice(folder, 'vjepa.yaml', 'vjepa-out');
  assert.deepEqual(
    stages.filter(({ steps }) => steps > 0).map(({ name }) => name),
    ['head', 'last-block'],
  );
  const { accuracy } = test as unknown as Readonly<Record<string, number>>;
  assert.ok((accuracy as number) >= 0.75, `accuracy ${accuracy}`);
});

it('downsampling cached high-resolution video features trains the same weights as recomputing them', async () => {
  await writeClipModel(path.join(folder, 'vjepa'), 'V-JEPA 2');
  const job = aTinyJob({
    spec: {
      task: 'videoClassification',
      model: { source: 'file:vjepa', input: { preset: undefined, frames: 4, size: 24, framesPerSecond: 10 } },
      data: { source: 'file:segments.csv', maxBadSamples: 0.5 },
      train: { microBatch: 2, schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 2 }] } },
    },
  });
  await writeFile(path.join(folder, 'stored.yaml'), job);
  const run = async (cache: string, ...fields: readonly string[]): Promise<Report> => {
    const args = ['run', 'stored.yaml', '--fresh', '--overwrite', '--out', 'stored'];
    const env = { THAW_CACHE: path.join(folder, cache) };
    await thawOutput([...args, ...fields.flatMap((one) => ['--set', one])], { cwd: folder, env });
    return await reportIn(folder, 'stored');
  };
  const [attentive, coarse] = ['model.head=[{attentivePooling: {heads: 4}}]', 'model.features={grid: 2}'];
  for (const cache of ['coarse', 'fine']) await ownCache(path.join(folder, cache));
  const first = await run('coarse', attentive, coarse);
  const otherHead = await run('coarse', 'model.head=[{globalAveragePooling: {}}]', coarse);
  assert.deepEqual([first.featureCache?.computed, otherHead.featureCache?.computed], [2 * videos - 2, 0]);

  const fine = await run('fine', attentive, 'model.features={precision: float32}');
  await forgetWriters(path.join(folder, 'fine', 'features'));
  const fromFine = await run('fine', attentive, coarse);
  assert.notEqual(fine.weightsDigest, first.weightsDigest);
  assert.equal(fromFine.weightsDigest, first.weightsDigest);
  assert.deepEqual(
    fromFine.featureCache?.choices.map(({ level, chosen }) => [level, chosen]),
    [['backbone/patch_grid', 'read']],
  );
});
