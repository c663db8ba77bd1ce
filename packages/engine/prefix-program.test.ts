import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { randomPixels, randomWeights, smallGraph, smallPreprocessing } from '@thaw/training/testing/small-model.ts';
import { createEngine } from './create-engine.ts';

const blockSize = 4;
const graph = smallGraph();
const pixels = Uint8Array.from(Array.from({ length: blockSize }, (_, i) => [...randomPixels(`sample ${i}`)]).flat());
/** Deepest boundary first. */
const selections = [['head/output'], ['head/**'], ['head/**', 'last(1)'], ['head/**', 'backbone/block2_*']];

async function theModel() {
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  return { engine, model: engine.loadModel(graph, randomWeights(graph), imageInput(smallPreprocessing)) };
}

function partitionOf(select: readonly string[]) {
  return partitionFor(
    graph,
    selectTrainable(graph, select).tensors.map(({ name }) => name),
  );
}

const bytesOf = ({ buffer, byteOffset, byteLength }: Float32Array) => new Uint8Array(buffer, byteOffset, byteLength);

test('one forward pass extracts features at several layers, bitwise identical to separate passes', async () => {
  const { engine, model } = await theModel();
  const partitions = selections
    .map(partitionOf)
    .filter((one, i, all) => one.boundary.join() !== all[i - 1]?.boundary.join());
  const own = selections.map((select) => {
    const trainable = selectTrainable(graph, select).tensors.map(({ name }) => name);
    const options = {
      trainable,
      seed: 1,
      blockSize,
      microBatch: 4,
      task: 'imageClassification' as const,
      loss: plainCrossEntropy,
    };
    const program = model.stageProgram(options);
    const features = program.features(pixels);
    program.dispose();
    return [program.partition.boundary.join(), features] as const;
  });
  const ownOf = new Map(own);
  // Programs that keep weights are of no use after this.
  const tensors = (): number => {
    model.writeWeights(randomWeights(graph));
    return engine.memory().tensors;
  };
  const before = tensors();
  assert.ok(partitions.length >= 3);
  for (const [start, from] of [null, ...partitions].entries()) {
    const targets = from === null ? partitions : partitions.slice(0, start - 1);
    if (targets.length === 0) continue;
    assert.ok(model.canPass({ from, targets }));
    const program = model.prefixProgram({ from, targets, blockSize });
    const input = from === null ? pixels : bytesOf(ownOf.get(from.boundary.join()) as Float32Array);
    const found = program.run(input);
    for (const [i, { boundary }] of targets.entries())
      assert.deepEqual(found[i], ownOf.get(boundary.join()), boundary.join());
    program.dispose();
  }
  assert.equal(tensors(), before);
});

test('feature extraction cannot stop at a convolution that is fused with the following batch norm', async () => {
  const { model } = await theModel();
  const whole = partitionOf(['head/**']);
  const atConvolution = partitionFor(graph, ['backbone/block3_bn/gamma']);
  const unfolded = { ...partitionOf(['head/**', 'last(2)']), boundary: ['backbone/block1_conv'] };
  assert.ok(model.canPass({ from: null, targets: [whole, atConvolution] }), 'an activation lies between');
  assert.equal(model.canPass({ from: null, targets: [whole, unfolded] }), false);
});
