// The forward and backward pass of a stage's suffix on one micro-batch.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Label } from '@thaw/common/labels/label.ts';
import type { Call } from '@thaw/graph/layers/layer-kind.ts';
import { bucketOf, partitionIn } from '@thaw/graph/length-buckets.ts';
import { frozenKernels } from '@thaw/graph/weights/fed-weights.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { splitBoundary } from './boundary-rows.ts';
import { checkpointedGradients } from './checkpointed-gradients.ts';
import { scoredHead } from './chunked-layers.ts';
import {
  feedLossPositions,
  headAtPositions,
  outputSize,
  type Program,
  type ProgramOptions,
  requireLogits,
  targetsFrom,
  targetsOf,
  valuesFrom,
} from './compiled-stage.ts';
import { type Device, disposeAll, settled } from './device/device.ts';
import { deviceDropout } from './device/device-dropout.ts';
import { fusedBatchNorm, hasLeadingSamples, isFusable } from './device/fused-batch-norm.ts';
import { entriesOf, paddedLayout, paddedLength, rowElements, unpad } from './device/padded-layout.ts';
import type { DeviceGradient, Evaluated, LossSums, MicroBatch, MicroBatchGradient, StageProgram } from './engine.ts';
import { withTrainingRemedies } from './gpu-memory-error.ts';
import { matchedTargets } from './matched-targets.ts';
import { type MeasuredMoments, measureMoments } from './measured-moments.ts';
import { type Values, weightsOf } from './model/affine.ts';
import { dropoutMask, dropoutRate } from './model/dropout-mask.ts';
import { compile, execute, type RunOptions } from './model/execute.ts';
import type { StagePrefix } from './stage-prefix.ts';
import type { DeviceTrace, Feed, FrozenMatrices, TensorFunction, UploadedInputs } from './tensor-function.ts';

type StageGradients = Pick<
  StageProgram,
  'gradients' | 'gradientsOnDevice' | 'featuresOnDevice' | 'uploadBatch' | 'dispose'
>;
type Outputs<T> = [gradient: T, losses: T, logits: T, moments?: T];
/** A micro-batch with the outputs of a previous forward pass, which are empty unless the loss has a matcher. */
type PredictedBatch = MicroBatch & { readonly outputs: Float32Array };

export function stageGradients(program: Program, prefix: StagePrefix): StageGradients {
  const {
    layout,
    statistics,
    options: { microBatch, residency, isCompiled },
  } = program;
  const byLength = new Map<number | undefined, TensorFunction<PredictedBatch>>();
  const unfused = (batch: MicroBatch): TensorFunction<PredictedBatch> => {
    const length = trimmedLength(program, batch.length);
    const pass = byLength.get(length) ?? compileGradients(program, prefix, { isFused: false, length });
    byLength.set(length, pass);
    return pass;
  };
  // XLA fuses batch normalization by itself.
  const fused =
    !isCompiled && statistics.entries.some(isFusable) ? compileGradients(program, prefix, { isFused: true }) : null;
  const forward = program.matcher && compileForward(program, prefix);
  const predicted = (batch: MicroBatch): PredictedBatch => ({
    ...batch,
    outputs: forward?.run(batch)[0] ?? new Float32Array(0),
  });

  const passOf = (batch: MicroBatch) => (fused && hasLeadingSamples(batch) ? fused : unfused(batch));

  const gradientsOnDevice = (batch: MicroBatch, uploaded?: UploadedInputs): DeviceGradient => {
    invariant(!!residency, 'this engine has no device');
    const tensors = withTrainingRemedies(microBatch, () => passOf(batch).call(predicted(batch), uploaded));
    const [gradient, losses, logits, moments] = tensors as Outputs<tf.Tensor>;
    return {
      gradient: residency.of(gradient),
      moments: moments ? residency.of(moments) : null,
      prefetchSums: () => residency.device.prefetch(residency.of(losses), residency.of(logits)),
      sums: () =>
        lossSums(program, batch, { losses: losses.dataSync<'float32'>(), outputs: logits.dataSync<'float32'>() }),
      dispose: () => tf.dispose(tensors),
    };
  };

  return {
    gradientsOnDevice,
    featuresOnDevice(features) {
      invariant(!!residency, 'this engine has no device');
      return residency.release(prefix.tensorOf(features, microBatch));
    },
    async uploadBatch(batch) {
      // A matcher's targets depend on a forward pass with the weights of the step.
      const others = forward ? null : passOf(batch).upload(predicted(batch));
      const [features, inputs] = await settled([prefix.upload(batch.features, microBatch), others]);
      return {
        gradients: () => gradientsOnDevice({ ...batch, features }, inputs ?? undefined),
        dispose: () => disposeAll([features, inputs]),
      };
    },
    gradients(batch, gradient = new Float32Array(layout.length)) {
      if (residency) return download(residency.device, gradientsOnDevice(batch), layout, gradient);
      const [, losses, outputs, moments = new Float32Array(0)] = unfused(batch).run(predicted(batch), [
        gradient,
      ]) as Outputs<Float32Array>;
      return { gradient, ...lossSums(program, batch, { losses, outputs }), moments };
    },
    dispose: () => disposeAll([...byLength.values(), fused, forward]),
  };
}

function download(
  device: Device,
  computed: DeviceGradient,
  layout: TensorLayout,
  gradient: Float32Array,
): MicroBatchGradient {
  try {
    const padded = paddedLayout(layout);
    const whole = { firstRow: 0, rows: padded.entryOfRow.length };
    device.read(computed.gradient, (values) => unpad(padded, whole, entriesOf(layout, gradient), values));
    const moments = computed.moments && device.read(computed.moments, (values) => values.slice() as Float32Array);
    return { gradient, ...computed.sums(), moments: moments ?? new Float32Array(0) };
  } finally {
    computed.dispose();
  }
}

/**
 * Computes the gradient in layout order, [microBatch] losses, [microBatch, outputs] logits, and the batch statistics.
 */
function compileGradients(
  program: Program,
  prefix: StagePrefix,
  { isFused, length }: { readonly isFused: boolean; readonly length?: number | undefined },
): TensorFunction<PredictedBatch> {
  const { options, layout, suffix, constants, partition, matcher } = program;
  const { graph, microBatch } = options;
  return options.compile((feed, rowByRow, trace) => {
    const logitsOf = requireLogits(program);
    const measured = measureMoments(program.statistics, feed);
    const rows = feed(({ features }) => prefix.tensorOf(features, microBatch), 'resident') as tf.Tensor2D;
    const inputs = splitBoundary(graph, partition, rows);
    const targets = targetsFrom(program, inputs, () =>
      feed((batch) => (matcher ? matchedTargets(matcher, batch) : targetsOf(program, batch))),
    );
    const lossPositions = feedLossPositions(program, microBatch, feed);
    const weights = feed((batch) => tf.tensor1d(batch.weights));
    const layers = suffix.map(({ layer }) => layer);
    const mask = trace ? deviceDropout(trace, { ...options, layers }) : dropoutMasksFrom(options, feed);
    const value = valuesFrom(program, feed);
    const names = layout.entries.map(({ name }) => name);
    const truth = { targets, lossPositions };
    // A CPU computes all logits at once, because chunks would change the order of the gradient's sums.
    const perToken = trace ? program.learning.perToken : undefined;
    const extraOutputs: tf.Tensor[] = [];
    const runOptions = (replaced: ReadonlyMap<string, tf.Tensor>): RunOptions => {
      const values: Values = (name) => replaced.get(name) ?? value(name);
      const scored =
        perToken &&
        scoredHead(program, rowByRow, perToken.tokens(tf, truth), (...chunk) => perToken.loss(tf, ...chunk));
      const head = headAtPositions(program, lossPositions, scored);
      return {
        value: values,
        mask,
        moments: measured.of,
        constants,
        logitsOf,
        compiler: trace?.compiler,
        compilesHead: compilesHead(program),
        around: trace && isFused ? withFusedBatchNorm(head, program, { trace, measured, values }) : head,
      };
    };
    const lossOf = (logits: tf.Tensor): tf.Scalar => {
      const batch = { ...truth, outputs: logits, skeleton: program.outputSpec.skeleton };
      const perSample = perToken?.mean(tf, logits, truth) ?? program.learning.losses(tf, batch, options.loss);
      // Logits are read back only if accuracy needs them, because they are large for language models.
      const toReadBack = program.learning.isCorrect ? logits : perSample;
      extraOutputs.push(tf.keep(tf.clone(perSample)), tf.keep(tf.clone(toReadBack)));
      return tf.sum(tf.mul(weights, perSample)) as tf.Scalar;
    };
    const wholePass = (...trainable: tf.Tensor[]): tf.Scalar => {
      const run = runOptions(new Map(names.map((name, i) => [name, trainable[i] as tf.Tensor])));
      return lossOf(
        length
          ? runTrimmed(program, { inputs, length }, run)
          : (execute(suffix, inputs, run).get(graph.output) as tf.Tensor),
      );
    };
    const grads =
      trace && options.checkpoints && !(options.fitsFused && options.fusesAttention)
        ? checkpointedGradients({
            operations: suffix,
            checkpoints: options.checkpoints,
            trainable: new Map(names.map((name) => [name, value(name)])),
            trace,
            run: (part, input, replaced) => execute(part, new Map([...inputs, ...input]), runOptions(replaced)),
            lossOf: (outputs) => lossOf(outputs.get(graph.output) as tf.Tensor),
          })
        : tf.valueAndGrads(wholePass)(names.map(value)).grads;
    trace?.compiler?.begin(false);
    const flat = grads.map((gradient) => tf.reshape(gradient, [-1]));
    return [trace ? paddedRows(flat) : tf.concat(flat), ...extraOutputs, ...measured.take()];
  }, frozenMatricesOf(program));
}

/**
 * Whether a compiled step includes the head and the loss. The heads and losses of dense prediction and of language models
 * have many operations that XLA leaves out, and a head on cached features would not repay its compilation.
 */
function compilesHead({ suffix, learning, matcher, outputSpec }: Program): boolean {
  return suffix.some(({ block }) => block !== undefined) && !learning.perToken && !matcher && !outputSpec.grid;
}

function frozenMatricesOf({ options, suffix }: Program): FrozenMatrices | undefined {
  const { frozenMatmuls: precision, trainable, value } = options;
  const names = frozenKernels(
    suffix.map(({ layer }) => layer),
    trainable,
  ).map(({ name }) => name);
  return precision && { matrices: names.map(value), precision };
}

/** Computes the outputs in training mode, with the same dropout masks and batch statistics as compileGradients(). */
function compileForward(program: Program, prefix: StagePrefix): TensorFunction<MicroBatch> {
  const { options, suffix, constants, partition } = program;
  const { graph, microBatch } = options;
  return options.compile((feed, _rowByRow, trace) => {
    const measured = measureMoments(program.statistics, feed);
    const rows = feed(({ features }) => prefix.tensorOf(features, microBatch)) as tf.Tensor2D;
    const layers = suffix.map(({ layer }) => layer);
    const mask = trace ? deviceDropout(trace, { ...options, layers }) : dropoutMasksFrom(options, feed);
    const run = { value: valuesFrom(program, feed), mask, moments: measured.of, constants };
    const outputs = execute(suffix, splitBoundary(graph, partition, rows), { ...run, compiler: trace?.compiler });
    tf.dispose(measured.take());
    return [outputs.get(graph.output) as tf.Tensor];
  });
}

/** Joins vectors in the padded layout. */
function paddedRows(vectors: readonly tf.Tensor[]): tf.Tensor {
  const parts = vectors.flatMap((vector) => [vector, tf.zeros([paddedLength(vector.size) - vector.size])]);
  return tf.reshape(tf.concat(parts.filter(({ size }) => size > 0)), [-1, rowElements]);
}

interface Fusing {
  readonly trace: DeviceTrace<MicroBatch>;
  readonly measured: MeasuredMoments;
  readonly values: Values;
}

function withFusedBatchNorm(
  around: RunOptions['around'],
  { statistics }: Program,
  { trace, measured, values }: Fusing,
): RunOptions['around'] {
  const normalize = fusedBatchNorm(trace);
  return (layer, inputs, run) => {
    const entry = statistics.entries.find(({ path }) => path === layer.path);
    if (!entry || !isFusable(entry)) return around?.(layer, inputs, run) ?? run(inputs);
    const { output, ...moments } = normalize(layer, entry, inputs[0] as tf.Tensor, weightsOf(layer, values));
    measured.record(layer.path, moments);
    return output;
  };
}

function dropoutMasksFrom({ seed }: ProgramOptions, feed: Feed<MicroBatch>): Call['mask'] {
  return (layer, shape) => {
    const rate = dropoutRate(layer);
    return feed(({ epoch, sampleIds }) => {
      const mask = dropoutMask({ seed, layer: layer.path, rate, epoch, sampleIds, shape });
      return tf.tensor(mask, [...shape]);
    });
  };
}

function lossSums(
  { learning, outputSpec }: Program,
  batch: MicroBatch,
  { losses, outputs }: Evaluated,
): Omit<LossSums, 'moments'> {
  const size = outputSize(outputSpec);
  const labels = batch.mixed && batch.mixed.share < 0.5 ? batch.mixed.labels : batch.labels;
  let loss = 0;
  let correct = 0;
  for (let row = 0; row < losses.length; row++) {
    const weight = batch.weights[row] as number;
    if (weight === 0) continue;
    loss += weight * (losses[row] as number);
    const logits = outputs.subarray(row * size, (row + 1) * size);
    if (learning.isCorrect?.(logits, labels[row] as Label)) correct += 1;
  }
  return { loss, metrics: { correct } };
}

/**
 * Returns the length of a micro-batch of texts without its padding; undefined if trimming would not change the suffix.
 */
function trimmedLength({ options, partition }: Program, length: number | undefined): number | undefined {
  const floats = length && partitionIn(bucketOf(options.graph, length), partition).boundaryFloats;
  return floats && floats < partition.boundaryFloats ? length : undefined;
}

/** Computes the model's output in its usual shape. An output per token is zero after `length` positions. */
function runTrimmed(
  { options: { graph }, partition, statistics, output }: Program,
  { inputs, length }: { readonly inputs: ReadonlyMap<string, tf.Tensor>; readonly length: number },
  run: RunOptions,
): tf.Tensor {
  const short = bucketOf(graph, length).graph;
  const shapes = new Map(short.layers.map(({ path, outputShape }) => [path, outputShape]));
  const trimmed = [...inputs].map(([path, x]) => [path, tf.slice(x, 0, [-1, ...(shapes.get(path) ?? [])])] as const);
  const suffix = compile(short, partition.suffix, [short.output], new Set(statistics.entries.map(({ path }) => path)));
  const result = execute(suffix, new Map(trimmed), run).get(short.output) as tf.Tensor;
  const missing = (output.outputShape[0] as number) - (result.shape[1] as number);
  if (missing === 0) return result;
  return tf.concat([result, tf.zeros([result.shape[0] as number, missing, ...result.shape.slice(2)])], 1);
}
