// Runs a stage's frozen prefix, and turns any form of its features into the input of the suffix.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { windowsOfSample } from '@thaw/graph/windows.ts';
import { joinBoundary } from './boundary-rows.ts';
import { withChunkedAttention } from './chunked-layers.ts';
import { type Program, valuesFrom } from './compiled-stage.ts';
import type { DeviceTensor } from './device/device.ts';
import type { Features } from './engine.ts';
import { execute } from './model/execute.ts';
import { disposeFolded, type FoldedWeights, foldWeights } from './model/folded-weights.ts';
import { feedSamples } from './model-input.ts';
import type { TensorFunction } from './tensor-function.ts';

export interface StagePrefix {
  /** See StageProgram.features. */
  features(samples: Uint8Array): Float32Array;
  start(samples: Uint8Array): () => Float32Array[];
  /** Returns the features of `rows` samples as a tensor, [rows x windows, boundaryFloats]. */
  tensorOf(features: Features, rows: number): tf.Tensor;
  /** Like tensorOf(). Samples move to the device in the background, and are converted only when they are used. */
  upload(features: Features, rows: number): Promise<UploadedFeatures>;
  dispose(): void;
}

interface UploadedFeatures {
  assemble(): DeviceTensor;
  dispose(): void;
}

/** The prefix is folded lazily, because a stage whose features are all cached never runs it. */
export function compilePrefix(program: Program): StagePrefix {
  const { options, partition, prefix, fed } = program;
  const { graph, toInput, compile, residency } = options;
  let constants: FoldedWeights | undefined;
  /** The compiled passes by the size of their input. */
  const passes = new Map<number, TensorFunction<Uint8Array>>();
  const passFor = ({ length }: Uint8Array): TensorFunction<Uint8Array> => {
    constants ??= foldWeights(prefix, { ...options, changing: fed });
    const pass =
      passes.get(length) ??
      compile<Uint8Array>((feed, rowByRow, trace) => {
        const input = feedSamples(toInput, (rows) => rows, feed, trace);
        const around = withChunkedAttention(trace && rowByRow);
        const run = { value: valuesFrom(program, feed), mask: null, constants, inference: true, around };
        const outputs = execute(prefix, new Map([[graph.input, input]]), { ...run, compiler: trace?.compiler });
        return [joinBoundary(partition, outputs)];
      });
    passes.set(length, pass);
    return pass;
  };
  const tensorOf: StagePrefix['tensorOf'] = (features, rows) => {
    if (features instanceof Float32Array)
      return tf.tensor2d(features, [rows * windowsOfSample(graph), partition.boundaryFloats]);
    if ('samples' in features) return passFor(features.samples).call(features.samples)[0] as tf.Tensor;
    invariant(!!residency, 'this engine has no device');
    return residency.adopt(features.assemble());
  };
  return {
    features: (samples) => passFor(samples).run(samples)[0] as Float32Array,
    start: (samples) => passFor(samples).start(samples),
    tensorOf,
    async upload(features, rows) {
      invariant(!!residency, 'this engine has no device');
      const samples = 'samples' in features && features.samples;
      const uploading = samples && passFor(samples).upload(samples);
      if (!uploading) {
        const tensor = residency.release(tensorOf(features, rows));
        return { assemble: () => residency.device.share(tensor), dispose: () => tensor.dispose() };
      }
      const inputs = await uploading;
      const assemble = (): DeviceTensor => residency.release(passFor(samples).call(samples, inputs)[0] as tf.Tensor);
      return { assemble, dispose: inputs.dispose };
    },
    dispose() {
      for (const pass of passes.values()) pass.dispose();
      passes.clear();
      if (constants) disposeFolded(constants);
      constants = undefined;
    },
  };
}
