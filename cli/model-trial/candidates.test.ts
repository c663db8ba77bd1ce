import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { candidatesFor, defaultComparisons } from './candidates.ts';

function candidates(job: string, typed: readonly string[], set: readonly string[] = []) {
  return candidatesFor(parseJobFile(`${job}\ndata: samples`, 'jobs/a.yaml', set), { typed, set, cwd: '/home' });
}

const images = 'task: imageClassification\nmodel: own';

it("by default, the job's model is compared with the standard models for its modality", () => {
  const tasks = { imageClassification: 'images', videoClassification: 'clips', textClassification: 'texts' } as const;
  for (const [task, kind] of Object.entries(tasks)) {
    const { sources } = defaultComparisons[kind];
    const found = (model: string) => candidates(`task: ${task}\nmodel: ${model}`, []).map(({ source }) => source);
    assert.deepEqual(found('own'), ['file:own', ...sources]);
    assert.deepEqual(found(sources[0]), sources);
  }
});

it('models to compare can be given as paths relative to the working directory or as Hub URLs', () => {
  assert.deepEqual(candidates(images, ['jobs/own', 'nets/b.h5', 'https://huggingface.co/a/b', 'hf:a/b']), [
    { source: 'file:own', set: [] },
    { source: 'file:../nets/b.h5', set: ['model=file:../nets/b.h5'] },
    { source: 'hf:a/b', set: ['model=hf:a/b'] },
  ]);
});

it("model comparison passes the job's frame count, but not its image size, to each candidate video model", () => {
  const job = 'task: videoClassification\nmodel: {source: own, cut: c, input: {preset: unit, size: 64, frames: 4}}';
  assert.deepEqual(candidates(job, ['hf:a/b'])[0]?.set, ['model={source: hf:a/b, input: {frames: 4}}']);
});

it('model comparison applies --set to each candidate, except for an override of the model itself', () => {
  const [found] = candidates(images, ['hf:a/b'], ['model=hf:c/d', 'model.input.size=96']);
  assert.deepEqual(found?.set, ['model={source: hf:a/b}', 'model.input.size=96']);
});

it("model comparison converts a candidate's relative path to be relative to the job file", () => {
  assert.deepEqual(
    candidates(images, ['/nets/c', 'jobs']).map(({ source }) => source),
    ['file:/nets/c', 'file:.'],
  );
});

it("each model in a comparison inherits the job's frame rate and token limit", () => {
  for (const [task, input] of [
    ['videoClassification', '{framesPerSecond: 2}'],
    ['textClassification', '{tokens: 16}'],
  ]) {
    const [found] = candidates(`task: ${task}\nmodel: {source: own, cut: c, input: ${input}}`, ['hf:a/b']);
    assert.deepEqual(found?.set, [`model={source: hf:a/b, input: ${input}}`]);
  }
});
