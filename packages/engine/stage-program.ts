// The compiled model for one stage: the frozen prefix in inference mode, and the suffix with gradients. The engine
// model owns the weight tensors; trainable ones are replaced after every update.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { LabelColumn } from '@thaw/common/labels/label.ts';
import type { PerTokenLoss } from '@thaw/tasks/objectives/objective.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { splitBoundary } from './boundary-rows.ts';
import { scoredHead, withChunkedAttention } from './chunked-layers.ts';
import {
  compileStage,
  feedLossPositions,
  headAtPositions,
  type Program,
  type ProgramOptions,
  requireLogits,
  targetsFrom,
  targetsOf,
  valuesFrom,
} from './compiled-stage.ts';
import type { Features, StageProgram } from './engine.ts';
import { matchedTargets } from './matched-targets.ts';
import { applyOutputActivation, execute, type RunOptions } from './model/execute.ts';
import { disposeFolded } from './model/folded-weights.ts';
import { stageGradients } from './stage-gradients.ts';
import { compilePrefix, type StagePrefix } from './stage-prefix.ts';
import type { FeedConstant, TensorFunction } from './tensor-function.ts';

export function createStageProgram(options: ProgramOptions): StageProgram {
  const program = compileStage(options);
  const { partition, layout } = program;
  const prefix = compilePrefix(program);
  const training = stageGradients(program, prefix);
  const computeOutputs = byBatchSize((size) => compileOutputs(program, prefix, size));
  const evaluation = byBatchSize((size) => compileEvaluation(program, prefix, size));
  const outputLosses = byBatchSize((size) => compileLosses(program, size));
  const runForward = (rows: Features, size: number) => computeOutputs.of(size).run(rows)[0] as Float32Array;
  const lossesOf: StageProgram['lossesOf'] = (rows, labels) =>
    outputLosses.of(labels.length).run({ rows, labels })[0] as Float32Array;
  return {
    partition,
    layout,
    features: prefix.features,
    startFeatures: prefix.start,
    gradients: training.gradients,
    gradientsOnDevice: training.gradientsOnDevice,
    featuresOnDevice: training.featuresOnDevice,
    uploadBatch: training.uploadBatch,
    outputs: (rows) => runForward(rows, options.blockSize),
    evaluate(rows, labels) {
      if (program.matcher) {
        const outputs = runForward(rows, labels.length);
        return { outputs, losses: lossesOf(outputs, labels) };
      }
      const [outputs, losses] = evaluation.of(labels.length).run({ rows, labels }) as [Float32Array, Float32Array];
      return { outputs, losses };
    },
    lossesOf,
    counting: (request) => objectiveOf(options.task).evaluation.accumulator({ ...request, ...program.outputSpec }),
    dispose() {
      for (const { dispose } of [prefix, training, computeOutputs, evaluation, outputLosses]) dispose();
      disposeFolded(program.constants);
    },
  };
}

/** Compiles a function once for each batch size. */
function byBatchSize<Argument>(compile: (size: number) => TensorFunction<Argument>) {
  const compiled = new Map<number, TensorFunction<Argument>>();
  return {
    of(size: number): TensorFunction<Argument> {
      const found = compiled.get(size) ?? compile(size);
      compiled.set(size, found);
      return found;
    },
    dispose(): void {
      for (const one of compiled.values()) one.dispose();
      compiled.clear();
    },
  };
}

/** Computes the model's outputs, [size, outputs]. */
function compileOutputs(program: Program, prefix: StagePrefix, size: number): TensorFunction<Features> {
  return program.options.compile((feed, rowByRow, trace) => {
    const rows = feed((features) => prefix.tensorOf(features, size));
    return [infer(program, feed, rows, { around: withChunkedAttention(trace && rowByRow), compiler: trace?.compiler })];
  });
}

/** A labeled block. `rows` holds boundary features for evaluation, and model outputs for compileLosses(). */
interface Labeled<Rows> {
  readonly rows: Rows;
  readonly labels: LabelColumn;
}

/** Computes outputs like compileOutputs(), or the objective's per-sample metric instead, and [size] losses. */
function compileEvaluation(program: Program, prefix: StagePrefix, size: number): TensorFunction<Labeled<Features>> {
  const { loss, compile } = program.options;
  const { learning, output, options, partition } = program;
  return compile((feed, rowByRow, trace) => {
    const logitsOf = requireLogits(program);
    const rows = feed((block) => prefix.tensorOf(block.rows, size));
    const lossPositions = feedLossPositions(program, size, feed);
    const inputs = splitBoundary(options.graph, partition, rows as tf.Tensor2D);
    const targets = targetsFrom(program, inputs, () => feed(({ labels }) => targetsOf(program, { labels })));
    const { perToken } = learning;
    const truth = { targets, lossPositions };
    const scored = perToken && scoredHead(program, rowByRow, perToken.tokens(tf, truth), metricAndLoss(perToken));
    const around = withChunkedAttention(trace && rowByRow, headAtPositions(program, lossPositions, scored));
    const outputs = infer(program, feed, rows, { logitsOf, around, compiler: trace?.compiler });
    if (perToken) return tf.split(outputs, 2, 1).map((values) => perToken.mean(tf, values, truth));
    const batch = { ...truth, outputs, skeleton: program.outputSpec.skeleton };
    return [applyOutputActivation(tf, output, outputs), learning.losses(tf, batch, loss)];
  });
}

/** The metric and the loss at each position, [positions, 2]. */
function metricAndLoss(perToken: PerTokenLoss): (logits: tf.Tensor, tokens: tf.Tensor1D) => tf.Tensor {
  return (logits, tokens) => {
    const [losses, metrics] = [perToken.loss(tf, logits, tokens), perToken.metric(tf, logits, tokens)];
    return tf.concat([tf.reshape(metrics, [-1, 1]), tf.reshape(losses, [-1, 1])], 1);
  };
}

/** Computes [size] losses from given model outputs. */
function compileLosses(program: Program, size: number): TensorFunction<Labeled<Float32Array>> {
  const { loss, compile } = program.options;
  const { logitsOf, losses } = program.learning;
  const { matcher, output } = program;
  return compile((feed) => {
    if (matcher) {
      const outputs = feed(({ rows }) => tf.tensor(rows, [size, ...output.outputShape]));
      const targets = feed(({ rows, labels }) => matchedTargets(matcher, { outputs: rows, labels }));
      return [losses(tf, { outputs, targets }, loss)];
    }
    invariant(logitsOf !== undefined, 'only outputs that can be converted to logits are averaged');
    const outputs = feed(({ rows }) => tf.tensor2d(logitsOf(rows, loss), [size, program.outputSpec.outputs]));
    const targets = feed(({ labels }) => targetsOf(program, { labels }));
    return [losses(tf, { outputs, targets }, loss)];
  });
}

type Inferring = Pick<RunOptions, 'logitsOf' | 'around' | 'compiler'>;

/** Computes the model's output from boundary features. */
function infer(program: Program, feed: FeedConstant, rows: tf.Tensor, inferring: Inferring): tf.Tensor {
  const { options, partition, suffix, constants } = program;
  const run = { value: valuesFrom(program, feed), mask: null, constants, inference: true, ...inferring };
  const inputs = splitBoundary(options.graph, partition, rows as tf.Tensor2D);
  return execute(suffix, inputs, run).get(options.graph.output) as tf.Tensor;
}
