// Tests the choice of a model on tiny models, whose features come from a scripted process.

import assert from 'node:assert/strict';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it, type TestContext } from 'node:test';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { guessJob } from '@thaw/datasets/guessing/guess-job.ts';
import type { FeatureSubject } from '@thaw/inference/process/messages.ts';
import { writeClipModel, writeImageModel } from '../../test/support/fixtures/clip-models.ts';
import { smallVideo } from '../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeShapes } from '../../test/support/fixtures/tiny-shapes.ts';
import { jobText } from '../commands/job-text.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { chooseModel } from './choose-model.ts';
import { detectorTrial } from './detector-trial.ts';
import { probeTrial } from './probe-trial.ts';

const cwd = await temporaryFolder({ after });
await writeClipModel(path.join(cwd, 'usual'), 'V-JEPA 2');
await cp(path.join(cwd, 'usual'), path.join(cwd, 'other'), { recursive: true });
await writeImageModel(path.join(cwd, 'usual-image'));
await cp(path.join(cwd, 'usual-image'), path.join(cwd, 'other-image'), { recursive: true });
await writeShapes(cwd, 60);
await mkdir(path.join(cwd, 'videos'));
const video = await smallVideo(cwd, { name: 'video.mp4', seconds: 1 });
const files = Array.from({ length: 300 }, (_, i) => `videos/${i}.mp4`);
for (const [i, file] of files.entries())
  await writeFile(path.join(cwd, file), Buffer.concat([video, Buffer.from(`\0\0\0\x10free${String(i).padStart(8)}`)]));
const writeTable = (name: string, count: number, labelOf: (i: number) => string) =>
  writeFile(
    path.join(cwd, name),
    `path,label\n${files
      .slice(0, count)
      .map((file, i) => `${file},${labelOf(i)}\n`)
      .join('')}`,
  );
await writeTable('classes.csv', 300, (i) => `class-${i % 15}`);
await writeTable('few.csv', 12, (i) => `class-${i % 2}`);
await writeTable('tags.csv', 60, (i) => ['a', 'b', 'a|b'][i % 3] as string);

/**
 * Gives the models in `informed` features that encode each sample's labels, those in `partly` for every second
 * sample, and the others constant ones.
 */
function scriptFeatures(
  context: TestContext,
  informed: readonly string[],
  partly: readonly string[] = [],
): Omit<FeatureSubject, 'weights'>[] {
  const subjects: Omit<FeatureSubject, 'weights'>[] = [];
  scriptedModels(context, {
    computeFeatures({ subject }) {
      subjects.push(subject);
      const { sets, classes } = readManifest(subject.manifest);
      const { source } = subject.job.model;
      const rows = subject.refs.map(({ set, index }) => {
        const isInformed = informed.includes(source) || (partly.includes(source) && index % 2 === 0);
        const encoded = (labels: readonly number[]) => classes.map((_, i) => Number(isInformed && labels.includes(i)));
        const { labels, regions } = sets[set as 'train'];
        const found = regions && unpackAnnotations(regions.at(index) as Uint8Array);
        if (found?.kind !== 'mask')
          return encoded(found?.kind === 'tags' ? [...found.tags] : [labels[index] as number]);
        const { width, height, classes: pixels } = found.mask;
        return (subject.points ?? []).flatMap(([x, y]) =>
          encoded([pixels[Math.floor(y * height) * width + Math.floor(x * width)] as number]),
        );
      });
      return { features: { rows: rows.map((row) => Float32Array.from(row)), computed: 0, sampleSeconds: 1 } };
    },
  });
  return subjects;
}

interface Choice {
  readonly task?: TaskName;
  readonly usual?: string;
  readonly trial?: ReturnType<typeof probeTrial>;
  readonly set?: readonly string[];
}

async function choose(
  data: string,
  { task, usual = 'file:usual', trial = probeTrial('file:other'), set = [] }: Choice = {},
) {
  const guessed = { ...(await guessJob(path.join(cwd, data), task)), model: usual };
  const textFor = (model: string) => jobText({ ...guessed, model }, { dataPath: data, gpus: 0 });
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  const fields = ['trainers.engine=cpu', 'model.input.size=32', 'model.input.preset=tf', ...set];
  return chooseModel(world, { guessed, file: 'job.yaml', set: fields, textFor }, trial);
}

describe('model selection by linear probe', () => {
  const [usual, other] = ['file:usual', 'file:other'];
  for (const [what, informed, partly, expected, finding] of [
    ['only the alternative separates the classes', [other], [], other, '100% with file:other, so'],
    ['only the default separates the classes', [usual], [], usual, 'with file:other, which is chance level'],
    ['the default separates the classes better', [usual], [other], usual, 'and 100% with file:usual'],
    ['the alternative separates the classes better', [], [other], other, '% with file:usual'],
    ['both separate the classes equally well', [], [usual, other], usual, '% with file:usual'],
  ] as const) {
    it(`chooses ${expected} if ${what}`, async (context) => {
      scriptFeatures(context, informed, partly);
      const { model, choice = '' } = await choose('classes.csv');
      assert.equal(model, expected);
      assert.match(choice, new RegExp(`accuracy on 128 clips is .*${finding}`));
    });
  }

  it('evaluates each model on a small subset of the data that excludes the test set', async (context) => {
    const subjects = scriptFeatures(context, [], [other]);
    await choose('classes.csv', { set: ['model.input.segments=4', 'train.schedule={preset: full}'] });
    for (const source of ['file:usual', 'file:other']) {
      const own = subjects.filter(({ job }) => job.model.source === source);
      const { sets } = readManifest(own[0]?.manifest as Uint8Array);
      const refs = own.flatMap((subject) => subject.refs);
      const labels = new Set(refs.map(({ set, index }) => sets[set as 'train'].labels[index]));
      assert.deepEqual([refs.length, labels.size, refs.some(({ set }) => set === 'test')], [48, 12, false]);
      assert.deepEqual(own[0]?.job.stages[0]?.select, ['head/**']);
    }
  });

  it('scores a multi-label task by average precision', async (context) => {
    scriptFeatures(context, ['file:other']);
    const { model, choice = '' } = await choose('tags.csv', { task: 'videoTagging' });
    assert.equal(model, 'file:other');
    assert.match(choice, /average precision on \d+ clips is 100% with file:other/);
  });

  it('compares semantic segmentation models by mean IoU', async (context) => {
    scriptFeatures(context, ['file:other-image']);
    const trial = probeTrial('file:other-image');
    const { model, choice = '' } = await choose('shapes', {
      task: 'semanticSegmentation',
      usual: 'file:usual-image',
      trial,
    });
    assert.equal(model, 'file:other-image');
    assert.match(choice, /mean IoU on 24 images is 100% with file:other-image/);
  });

  it('extracts no features and keeps the default model for a tiny training set', async (context) => {
    const subjects = scriptFeatures(context, ['file:other']);
    assert.deepEqual([(await choose('few.csv')).model, subjects], ['file:usual', []]);
  });
});

for (const [task, data, trial] of [
  ['videoClassification', 'classes.csv', probeTrial('file:absent')],
  ['objectDetection', 'shapes', detectorTrial('file:absent')],
] as const) {
  it(`${task} keeps the default model if the alternative model cannot be loaded`, async () => {
    const { model, choice = '' } = await choose(data, { task, trial });
    assert.equal(model, 'file:usual');
    assert.match(choice, /file:absent does not exist/);
  });
}
