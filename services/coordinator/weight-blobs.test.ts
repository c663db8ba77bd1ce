import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { weightBlobs } from './store-artifacts.ts';
import { aPreparedJob } from './testing/a-prepared-job.ts';

const { graph, weights } = aPreparedJob({ stages: [] });
const [source, drawn] = [['backbone/scale/gamma'], ['head/output/kernel', 'head/output/bias']];
const namesIn = (...given: Parameters<typeof weightBlobs>) => weightBlobs(...given).map((blob) => [...blob.keys()]);
/** Only shapes decide, so that no tensor needs its values. */
const hollow = (size: number) => ({ shape: [size], data: new Float32Array() });

it('pretrained and randomly initialized weights are stored in separate blobs', () => {
  assert.deepEqual(namesIn(graph, weights), [source, drawn]);
  const withOld = new Map([...weights, ['backbone/logits/kernel', hollow(4)]]);
  assert.deepEqual(namesIn(graph, withOld), [source, drawn, ['backbone/logits/kernel']]);
});

it("a large text model's weights are split into blobs of about 2^27 values", () => {
  const half = 2 ** 26;
  const sizes = Object.entries({ a: half, b: half, c: half, d: half - 1, e: 3 * half, f: half, 'head/g': half });
  const specs = sizes.map(([name, size]) => ({ name, shape: [size], role: 'kernel' as const }));
  const layer: Layer = { path: 'text', kind: 'Dense', config: {}, inputs: [], weights: specs, outputShape: [8, 4] };
  const all = new Map([...weights, ...sizes.toReversed().map(([name, size]) => [name, hollow(size)] as const)]);
  assert.deepEqual(namesIn({ ...graph, layers: [...graph.layers, layer] }, all), [
    ...[['a', 'b'], ['c', 'd', 'e'], ['f']],
    ...[source, [...drawn, 'head/g']],
  ]);
});

it('adapter weights are stored apart from the pretrained weights', () => {
  const kernels = ['text_adapter_down/kernel', 'text_adapter_up/kernel'];
  const specs = kernels.map((name) => ({ name, shape: [4], role: 'kernel' as const }));
  const layer: Layer = { path: 'text', kind: 'Dense', config: {}, inputs: [], weights: specs, outputShape: [4] };
  const adapted = { ...graph, layers: [...graph.layers, layer], adapters: [{ layer: 'text', rank: 1, scale: 1 }] };
  const all = new Map([...weights, ...kernels.map((name) => [name, hollow(4)] as const)]);
  assert.deepEqual(namesIn(adapted, all), [source, [...drawn, ...kernels]]);
});

it("a pretrained model's original head is stored apart from the other weights", () => {
  const withOld = new Map([...weights, ['backbone/head/kernel', hollow(4)]]);
  assert.deepEqual(namesIn(graph, withOld), [source, drawn, ['backbone/head/kernel']]);
});
