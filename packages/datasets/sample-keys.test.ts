import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { resolveSplit } from '@thaw/job/resolve.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { folderWith } from '../../test/support/fixtures/temporary-folder.ts';
import { indexDataset } from './index-dataset.ts';

/** 100 clips of two classes, whose contents are their numbers. */
function clips(nameOf: (i: number, label: number) => string, first = 0): Record<string, string> {
  return Object.fromEntries(Array.from({ length: 100 }, (_, i) => [nameOf(first + i, i % 2), `${first + i}`]));
}

async function indexed(context: TestContext, files: Record<string, string>, earlier?: TrainedSamples, split = {}) {
  const folder = await folderWith(context, files);
  const spec = { source: 'file:set', split: resolveSplit(split), of: clipModality, seen: earlier };
  const data = await indexDataset(spec, { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') });
  const [train = [], validation = [], tested = []] = await Promise.all(
    Object.values(data.manifest.sets).map(({ paths }) =>
      Promise.all(Array.from(paths, (file) => readFile(path.join(data.root, file), 'utf8'))),
    ),
  );
  return { train, validation, tested, reading: data.reading, record: data.trainedSamples as TrainedSamples };
}

const plain = clips((i, label) => `set/class${label}/${i}.mp4`);

test('a continued job holds out no sample that an earlier model trained on, whatever its name', async (context) => {
  const first = await indexed(context, plain);
  const renamed = clips((i, label) => `set/kind${label}/clip${i}.mp4`);
  const second = await indexed(context, renamed, first.record);
  assert.deepEqual(
    [second.train.toSorted(), second.validation.length, second.tested.length],
    [first.train.toSorted(), 10, 10],
  );
  const others = clips((i, label) => `set/class${label}/${i}.mp4`, 100);
  const third = await indexed(context, renamed, (await indexed(context, others, first.record)).record);
  assert.deepEqual(third.train, second.train);
});

test('a continued job on the same dataset has the same splits', async (context) => {
  const first = await indexed(context, plain);
  assert.deepEqual(await indexed(context, plain, first.record), first);
});

test('a continued job holds out no new clip of a source video that the model trained on', async (context) => {
  const videoOf = (clip: number | string): number => Number(clip) % 20;
  const nameOf = (folder: string) => (i: number, label: number) => `set/${folder}${label}/v_a_g${videoOf(i)}_c${i}.mp4`;
  const first = await indexed(context, clips(nameOf('class')));
  const split = { train: 0.4, validation: 0.3, test: 0.3 };
  const { validation, tested } = await indexed(context, clips(nameOf('kind'), 100), first.record, split);
  const trained = new Set(first.train.map(videoOf));
  assert.deepEqual(
    [...validation, ...tested].filter((clip) => trained.has(videoOf(clip))),
    [],
  );
});

test('a given test set loses the samples that the model trained on, unless it is official', async (context) => {
  const first = await indexed(context, plain);
  const given = clips((i, label) => `set/${i < 40 ? 'train' : i < 50 ? 'val' : 'test'}/class${label}/${i}.mp4`);
  const unseen = [...first.validation, ...first.tested].filter((clip) => Number(clip) >= 50);
  assert.deepEqual((await indexed(context, given, first.record)).tested.toSorted(), unseen.toSorted());
  const { tested, reading } = await indexed(context, given, first.record, { official: true });
  assert.deepEqual([tested.length, reading.leaked], [50, 50 - unseen.length]);
});

test('the digest of a validation set depends on its samples, and not on the training set', async (context) => {
  const digestOf = async (train: number, validation: number) => {
    const setOf = (i: number) => (i < train ? 'train' : i >= 100 - validation ? 'val' : 'test');
    const files = clips((i, label) => `set/${setOf(i)}/class${label}/${i}.mp4`);
    return (await indexed(context, files)).record.validationDigest;
  };
  const [digest, sameValidation, otherValidation] = [
    await digestOf(60, 10),
    await digestOf(70, 10),
    await digestOf(60, 12),
  ];
  assert.deepEqual([digest === sameValidation, digest === otherValidation], [true, false]);
});
