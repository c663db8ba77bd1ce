import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { typicalMacsPerThreadSecond } from '@thaw/models/mac-count.ts';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { clipCosts } from './clip-costs.ts';

const graphOf = (...layers: Partial<Layer>[]): Graph => ({
  version: 1,
  input: '',
  output: '',
  layers: layers.map((layer) => ({
    path: '',
    kind: '',
    config: {},
    inputs: [],
    weights: [],
    outputShape: [],
    ...layer,
  })),
});
const dense = { kind: 'Dense', weights: [{ name: 'k', shape: [8, 8], role: 'kernel' as const }] };

test("a clip's compute cost grows linearly with frames and pixels, and quadratically for attention", () => {
  const job = resolvedTinyJob();
  const preprocessing = { ...job.model.preprocessing, frames: 8, height: 112, width: 96 };
  const ofClips = { ...job, model: { ...job.model, preprocessing } };
  const weights = new Map();
  const costsOf = (layer: Partial<Layer>): number[] => {
    const [own, ...larger] = clipCosts({ job: ofClips, graph: graphOf(layer), weights });
    return larger.map(({ seconds }) => seconds / (own?.seconds as number));
  };
  assert.deepEqual(costsOf({ ...dense, outputShape: [10, 8] }), [2, 4]);
  assert.deepEqual(costsOf({ ...dense, outputShape: [8] }), [1, 1], 'behind a pooling nothing grows');
  assert.deepEqual(costsOf({ kind: 'Attention', outputShape: [10, 8] }), [4, 16]);
  const sizes = clipCosts({ job: ofClips, graph: graphOf(dense), weights }).map(({ frames, height, width }) => [
    frames,
    height,
    width,
  ]);
  assert.deepEqual(sizes, [[8, 112, 96], [16, 112, 96], [8, 224, 192]]); // biome-ignore format: a table
  const segmented = { ...job, model: { ...job.model, preprocessing: { ...preprocessing, segments: 3 } } };
  const segmentedCosts = clipCosts({ job: segmented, graph: graphOf(dense), weights });
  assert.deepEqual(
    segmentedCosts.map(({ frames }) => frames),
    [24, 48, 24],
  );
  assert.deepEqual(clipCosts({ job, graph: graphOf(dense), weights }), [], 'pictures are no clips');
});

test("a GPU job has no time estimate per video clip until the GPU's speed has been measured", () => {
  const job = resolvedTinyJob();
  const model = { ...job.model, preprocessing: { ...job.model.preprocessing, frames: 8 } };
  const graph = graphOf({ ...dense, outputShape: [10, 8] });
  const seconds = (gpus: number, pace?: number) =>
    clipCosts({ job: { ...job, model, trainers: { ...job.trainers, gpus } }, graph, weights: new Map() }, pace)[0]
      ?.seconds;
  const usual = (10 * 8 * 8) / typicalMacsPerThreadSecond;
  assert.deepEqual([seconds(0), seconds(1), seconds(1, 4)], [usual, undefined, usual / 4]);
});
