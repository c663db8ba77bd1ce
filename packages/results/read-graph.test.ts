import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { readGraph } from './read-graph.ts';

test("reading graph.json fails if a layer's recorded shapes do not match its configuration", async (context) => {
  const file = path.join(await temporaryFolder(context), 'graph.json');
  const graph = layerChain([4], ['dense', 'Dense', { units: 2 }]);
  const [input, dense] = graph.layers;
  const read = async (changes: object) => {
    await writeFile(file, JSON.stringify({ ...graph, ...changes }));
    return readGraph(file);
  };
  assert.deepEqual(await read({}), graph);
  for (const [changes, message] of [
    [{ layers: [input, dense, dense] }, /found the layer backbone\/dense twice/],
    [{ layers: [dense, input] }, /graph\.json: backbone\/dense: its input backbone\/input does not exist/],
    [
      { layers: [input, { ...dense, outputShape: [3] }] },
      /found backbone\/dense: outputs \[3\].*; expected outputs \[2\]/,
    ],
    [{ layers: [input, { ...dense, weights: [] }] }, /expected outputs \[2\], backbone\/dense\/kernel \[4,2\] kernel/],
    [{ output: 'end' }, /found no layer end/],
  ] as const) {
    await assert.rejects(read(changes), { code: 'ModelInvalid', message });
  }
});

test('reading graph.json accepts kernels, biases and all batch normalization weights', async (context) => {
  const file = path.join(await temporaryFolder(context), 'graph.json');
  const graph = layerChain([4], ['dense', 'Dense', { units: 2 }], ['norm', 'BatchNormalization', { axis: -1 }]);
  await writeFile(file, JSON.stringify(graph));
  const roles = (await readGraph(file)).layers.flatMap(({ weights }) => weights.map(({ role }) => role));
  assert.deepEqual(roles, ['kernel', 'bias', 'gamma', 'beta', 'movingMean', 'movingVariance']);
});
