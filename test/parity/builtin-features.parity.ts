// For every builtin, a sample's features are bitwise identical at any position in the block; otherwise a trainer
// refuses to start. The test uses the smallest image size, where some feature maps are 1 x 1.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { builtinNames, smallestImage } from '@thaw/graph/builtin-models.ts';
import { type HeadLayer, replaceHead } from '@thaw/graph/head.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import { architectureOf } from '@thaw/models/builtin/architectures.ts';
import { classifierCut } from '@thaw/models/sources/classifier-cut.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const classes = 3;
const head: readonly HeadLayer[] = [
  { kind: 'globalAveragePooling' },
  { kind: 'dense', units: classes, activation: 'softmax', useBias: true },
];

/** The models to run on each engine. Wasm is slow, so it gets just enough to cover each layer kind. */
const builtins = {
  tensorflow: builtinNames,
  wasm: builtinNames.filter((name) => name === 'mobilenetV2' || name === 'efficientnetB0'),
} as const;

for (const engine of ['tensorflow', 'wasm'] as const) {
  describe(`features of a built-in model on ${engine}`, { skip: engine === 'tensorflow' && skip }, () => {
    for (const name of builtins[engine]) {
      it(`are independent of the sample's position in the batch: ${name}`, async () => {
        const { build, preprocessing } = architectureOf(name) as NonNullable<ReturnType<typeof architectureOf>>;
        const sizeMin = smallestImage(`builtin:${name}`) as number;
        const inputSize = { height: sizeMin, width: sizeMin };
        const trunk = build(inputSize);
        const graph = replaceHead(trunk, { cut: classifierCut(trunk), head, inputShape: [sizeMin, sizeMin, 3] });
        const { loadModel } = await createEngine({ kind: engine, threads: 1, gpus: 0 });
        const resize = { ...inputSize, resize: 'squash' } as const;
        const model = loadModel(graph, initialWeights(graph.layers, 1), imageInput({ ...resize, ...preprocessing }));
        const trainable = ['head/output/bias', 'head/output/kernel'];
        const program = model.stageProgram({
          trainable,
          seed: 1,
          blockSize,
          microBatch: 4,
          task: 'imageClassification',
          loss: plainCrossEntropy,
        });
        const { boundary, boundaryFloats } = program.partition;
        assert.deepEqual(boundary, ['head/global_average_pooling']);
        const stream = keyedStream(1, 'probe', name);
        const pixels = Uint8Array.from({ length: blockSize * sizeMin * sizeMin * 3 }, () => stream.below(256));
        const rows = rowsOf(program.features(pixels), boundaryFloats);
        const turned = program.features(
          Uint8Array.from(
            rowsOf(pixels, sizeMin * sizeMin * 3)
              .reverse()
              .flatMap((row) => [...row]),
          ),
        );
        program.dispose();
        model.dispose();
        assert.deepEqual(rowsOf(turned, boundaryFloats).reverse(), rows);
        assert.notDeepEqual(rows[0], rows[1], 'the pictures have different features');
      });
    }
  });
}

function rowsOf<T extends Uint8Array | Float32Array>(values: T, length: number): T[] {
  return Array.from({ length: blockSize }, (_, row) => values.slice(row * length, (row + 1) * length) as T);
}
