import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { tinyOutput } from '../../../test/support/fixtures/tiny-graph.ts';
import { tinyModelCut, writeTinyModel } from '../../../test/support/fixtures/tiny-model.ts';
import { inflateForClips } from './inflate-for-clips.ts';
import type { ModelSource } from './model-source.ts';
import { openModelSource } from './open-model-source.ts';

const folder = await temporaryFolder({ after });
let source: ModelSource;
before(async () => {
  await writeTinyModel(folder);
  source = await openModelSource('file:.', { baseDirectory: folder });
});

test('a 2D model is left unchanged for an image dataset', () => {
  assert.equal(inflateForClips(source, { cut: tinyModelCut, sampleShape: [24, 24, 3] }), source);
});

test('an image model inflated to 3D for video keeps its block structure and weight names', () => {
  const sampleShape = [16, 24, 24, 3];
  const clips = inflateForClips(source, { cut: tinyModelCut, sampleShape });
  assert.deepEqual(inputShapeOf(clips.graph), sampleShape);
  assert.notEqual(clips.digest, source.digest);
  assert.notEqual(
    inflateForClips({ ...source, digest: 'sha256:0' }, { cut: tinyModelCut, sampleShape }).digest,
    clips.digest,
  );
  const trunk = replaceHead(source.graph, { cut: tinyModelCut, head: [], inputShape: [24, 24, 3] });
  assert.deepEqual(blocksOf(clips.graph), blocksOf(trunk));
  for (const { name, shape } of clips.graph.layers.flatMap(({ weights }) => weights)) {
    assert.deepEqual(clips.weights.get(name)?.shape, shape, name);
  }
  assert.equal(inflateForClips(clips, { cut: tinyModelCut, sampleShape }), clips);
});

test('global pooling in the head of an inflated model also pools over frames', () => {
  const sampleShape = [16, 24, 24, 3];
  const { graph } = inflateForClips(source, { cut: tinyModelCut, sampleShape });
  for (const kind of ['globalAveragePooling', 'globalMaxPooling'] as const) {
    const { layers } = replaceHead(graph, { cut: tinyModelCut, head: [{ kind }, tinyOutput], inputShape: sampleShape });
    const [pooling] = layers.filter(({ path: layer }) => layer.startsWith('head/'));
    assert.equal(pooling?.kind.toLowerCase(), `${kind}3d`.toLowerCase());
    assert.deepEqual(pooling?.outputShape, [16]);
  }
});
