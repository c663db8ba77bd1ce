import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob, PreparedStage } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { prefixKey, weightDigests } from '@thaw/training/cache/prefix-key.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyResult } from '../support/fixtures/tiny-result.ts';
import { textClassChanges, writeTinyTexts } from '../support/fixtures/tiny-texts.ts';

function featureKey({ graph, job, stages, weights }: PreparedJob): string {
  const facts = { graph, preprocessing: job.model.preprocessing, engineClass: {} as never, blockSize: 8, rules: '' };
  return prefixKey(facts, (stages[0] as PreparedStage).partition, weightDigests(weights));
}

const videoJob = (model: Fields): Fields => ({ task: 'videoClassification', model, data: { source: 'file:clips' } });
const input = { frames: 4, size: 24, sampling: 'uniform', segments: 1 };

for (const [name, fields, formats] of [
  ['an image model', {}, ['tfjs', 'safetensors']],
  ['an inflated image model', videoJob({ input }), ['tfjs', 'safetensors']],
  ['a video transformer', videoJob({ source: 'file:vjepa', input: { ...input, preset: undefined } }), ['safetensors']],
  ['a text model', textClassChanges, ['safetensors']],
] as const) {
  test(`a job that continues from ${name} reuses its features, and holds out none of its samples`, async (context) => {
    const folder = await temporaryFolder(context);
    const train = { schedule: { stages: undefined, preset: 'linear-probe' } };
    const spec = { ...fields, model: { ...(fields as { model?: Fields }).model, head: undefined }, train };
    const clips = Array.from({ length: 20 }, (_, i) => [`clips/class${i % 2}/${i}.mp4`, `clip ${i}`]);
    const write = async () => {
      await writeFiles(folder, Object.fromEntries(clips));
      await Promise.all([writeTinyTexts(folder), writeClipModel(path.join(folder, 'vjepa'), 'V-JEPA 2')]);
    };
    const { prepared, out } = await writeTinyResult(folder, { formats, changes: { spec }, write });
    const data = { ...(fields as { data?: Fields }).data, split: { train: 0.4, validation: 0.3, test: 0.3 } };
    // The length of a text's input follows the dataset, unless the job sets it.
    const ownInput = fields === textClassChanges ? (fields as { model: Fields }).model.input : undefined;
    const model = { source: 'file:out', input: ownInput, head: undefined };
    const jobText = aTinyJob({ spec: { ...spec, model, data } });
    const next = await prepareJob({ jobText, fileName: 'next.yaml', baseDir: folder, cacheDirectory: folder });
    assert.deepEqual([...next.manifest.sets.train.ids], [...prepared.manifest.sets.train.ids]);
    assert.doesNotMatch(await readFile(resultFiles(out).trainedSamples, 'utf8'), /\.(png|mp4|txt)/);
    assert.equal(featureKey(next), featureKey(prepared));
  });
}
