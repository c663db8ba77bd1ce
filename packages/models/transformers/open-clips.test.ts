// Opens video models from a folder.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { modelSummary } from '@thaw/plan/model-summary.ts';
import { writeClipModel } from '../../../test/support/fixtures/clip-models.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import type { OpenOptions } from '../sources/model-source.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { openTransformer } from './open-transformer.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  await writeClipModel(path.join(folder, 'vjepa'), 'V-JEPA 2');
  await writeClipModel(path.join(folder, 'videomae'), 'VideoMAE');
});

const open = (name: string, options: Partial<OpenOptions> = {}) =>
  openModelSource(`file:${name}`, { baseDirectory: folder, ...options });

test('V-JEPA 2 defaults to 8-frame clips and accepts other clip sizes with the same weights', async () => {
  const usual = await open('vjepa');
  assert.deepEqual(inputShapeOf(usual.graph), [8, 112, 112, 3]);
  assert.equal((usual.preprocessing as { readonly framesPerSecond: number }).framesPerSecond, 4);
  assert.deepEqual([usual.usualRate, usual.usualHead], [1e-4, [{ attentivePooling: { heads: 16 } }]]);
  const other = await open('vjepa', { frames: 2, inputShape: [16, 32, 24, 3] });
  assert.deepEqual(inputShapeOf(other.graph), [2, 32, 24, 3]);
  assert.deepEqual(other.weights, usual.weights, 'another size needs no other weights');
});

test('VideoMAE adapts its position embeddings to another clip size by nearest-neighbor sampling', async () => {
  const usual = await open('videomae');
  assert.deepEqual(inputShapeOf(usual.graph), [6, 24, 24, 3]);
  assert.doesNotMatch(modelSummary('file:videomae', usual).preparation, /tokens/, 'its positions are not text tokens');
  const other = await open('videomae', { frames: 2, inputShape: [16, 16, 24, 3] });
  const rowsOf = ({ weights }: typeof usual): string[] => {
    const { shape: [positions = 0, width = 0] = [], data } = weights.get('backbone/places/embeddings') ?? {};
    return Array.from(
      { length: positions },
      (_, place) => data?.slice(place * width, (place + 1) * width).join() ?? '',
    );
  };
  const trained = rowsOf(usual);
  const numbers = rowsOf(other).map((row) => trained.indexOf(row));
  // The middle of three frames, the first and last of three rows, and every column.
  assert.deepEqual(numbers, [9, 10, 11, 15, 16, 17]);
});

test('V-JEPA 2 rejects a clip size that is not a multiple of its patch size and suggests a valid size', async () => {
  await assert.rejects(open('vjepa', { frames: 5 }), /model\.input\.frames: found 5; expected a multiple of 2$/);
  await assert.rejects(open('vjepa', { inputShape: [8, 50, 50, 3] }), /model\.input: .* 50; .*multiple of 8, .* 48$/);
  await assert.rejects(open('vjepa', { inputShape: [8, 48, 54, 3] }), /width of 54; .* such as 56$/);
  await assert.rejects(open('vjepa', { inputShape: [8, 3, 48, 3] }), /width of 3; .* such as 8$/);
});

test('a video model without video_preprocessor_config.json uses preprocessor_config.json', async () => {
  await writeFiles(folder, { 'older.json': '{"size": 24, "resample": 2}', 'odd.json': '{}' });
  const openWith = (processors: Readonly<Record<string, string>>) => {
    const files = {
      'config.json': 'videomae/config.json',
      'model.safetensors': 'videomae/model.safetensors',
      ...processors,
    };
    const fetch = async (name: string) =>
      name in files ? { name, file: path.join(folder, Object(files)[name]) } : null;
    return openTransformer(fetch, { what: 'spec.model.source: hf:a/b' });
  };
  const older = await openWith({ 'preprocessor_config.json': 'older.json' });
  assert.deepEqual(
    older?.files.map(({ name }) => name),
    ['config.json', 'preprocessor_config.json', 'model.safetensors'],
  );
  assert.equal(older?.warnings, undefined);
  await assert.rejects(openWith({}), /: preprocessor_config\.json: .*not found/);
  await assert.rejects(
    openWith({ 'video_preprocessor_config.json': 'odd.json' }),
    /: video_preprocessor_config\.json: size: /,
  );
});
