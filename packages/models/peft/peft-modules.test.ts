import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { adapterKernels } from '@thaw/graph/adapters/adapters.ts';
import type { Adapter } from '@thaw/graph/graph.ts';
import { fromPeftModules, type OriginModuleOf, toPeftModules } from './peft-modules.ts';

function drawn(name: string, ...shape: number[]): Tensor {
  const stream = keyedStream(1, 'initialise', name);
  const length = shape.reduce((product, size) => product * size, 1);
  return { shape, data: Float32Array.from({ length }, () => stream.uniform() - 0.5) };
}

/** Samples adapter weights for matrices with 4 inputs and 5 outputs. */
function weightsOf(adapters: readonly Adapter[]): Weights {
  return new Map(
    adapters.flatMap((adapter): [string, Tensor][] => {
      const [down, up] = adapterKernels(adapter);
      return [
        [down, drawn(down, 4, adapter.rank)],
        [up, drawn(up, adapter.rank, 5)],
      ];
    }),
  );
}

/** Query, key and value share a fused module. Every other layer has its own. */
const moduleOf: OriginModuleOf = (path) => {
  const index = ['query', 'key', 'value'].indexOf(path);
  return index < 0 ? { name: path } : { name: 'attention', part: { index, count: 3 } };
};
const layers = ['query', 'key', 'value', 'output'];

test('PEFT export merges query and value adapters into one fused QKV adapter, and import splits it', () => {
  const adapters = ['query', 'value', 'output'].map((layer) => ({ layer, rank: 2, scale: 1.5 }));
  const weights = weightsOf(adapters);
  const modules = toPeftModules(adapters, weights, moduleOf) ?? [];
  assert.deepEqual(
    modules.map(({ name, rank, scale, down, up }) => [name, rank, scale, down.shape, up.shape]),
    [
      ['attention', 4, 1.5, [4, 4], [15, 4]],
      ['output', 2, 1.5, [2, 4], [5, 2]],
    ],
  );
  const read = fromPeftModules(new Map(modules.map((module) => [module.name, module])), layers, moduleOf);
  assert.deepEqual(read, { adapters, weights });
});

test('PEFT import splits an untrained fused QKV adapter into query, key and value adapters', () => {
  const untrained = { name: 'attention', rank: 3, scale: 1, down: drawn('a', 3, 4) };
  const up = { shape: [15, 3], data: new Float32Array(45) };
  const { adapters, weights } = fromPeftModules(new Map([['attention', { ...untrained, up }]]), layers, moduleOf);
  assert.deepEqual(
    adapters.map(({ layer, rank }) => [layer, rank]),
    [['query', 3], ['key', 3], ['value', 3]], // biome-ignore format: a table
  );
  assert.deepEqual(weights.get('key_adapter_down/kernel')?.shape, [4, 3]);
});

test('a fused QKV LoRA adapter that changes only the keys is imported as a single key adapter', () => {
  const up = { shape: [6, 1], data: Float32Array.of(0, 0, 0, 7, 0, 0) };
  const module = { name: 'attention', rank: 1, scale: 1, down: drawn('a', 1, 4), up };
  const { adapters } = fromPeftModules(new Map([['attention', module]]), layers, moduleOf);
  assert.deepEqual(adapters, [{ layer: 'key', rank: 1, scale: 1 }]);
});

test("a LoRA adapter on a convolution round-trips through PEFT's channels-first layout", () => {
  const adapter = { layer: 'conv', rank: 2, scale: 1 };
  const [down, up] = adapterKernels(adapter);
  const weights = new Map([
    [down, drawn(down, 1, 3, 4, 2)],
    [up, drawn(up, 1, 1, 2, 5)],
  ]);
  const ofConv: OriginModuleOf = (path) => (path === 'conv' ? { name: path } : null);
  const module = toPeftModules([adapter], weights, ofConv)?.[0] ?? assert.fail('no module');
  assert.deepEqual(module.down.shape, [2, 4, 1, 3]);
  assert.deepEqual(module.up.shape, [5, 2, 1, 1]);
  const read = fromPeftModules(new Map([['conv', module]]), ['other', 'conv'], ofConv);
  assert.deepEqual(read, { adapters: [adapter], weights });
});

test('a LoRA adapter cannot be converted to PEFT if its layer has no PyTorch equivalent', () => {
  const adapters = [{ layer: 'output', rank: 2, scale: 1 }];
  assert.equal(
    toPeftModules(adapters, weightsOf(adapters), () => null),
    null,
  );
});
