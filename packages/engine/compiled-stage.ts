// A stage's layers split into frozen prefix and suffix, and the parts that its training and evaluation graphs share.

import * as tf from '@tensorflow/tfjs-core';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LabelColumn } from '@thaw/common/labels/label.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { activationOf } from '@thaw/graph/layers/layer-config.ts';
import { modelOutput, outputLayer } from '@thaw/graph/model-output.ts';
import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import { noStatistics, type StatisticsLayout, statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { standardizationWeights } from '@thaw/graph/standardization.ts';
import { fedWeights } from '@thaw/graph/weights/fed-weights.ts';
import { type TensorLayout, tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import type { Learning, LossPositions, TargetMatcher } from '@thaw/tasks/objectives/objective.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { Residency } from './device/residency.ts';
import type { MicroBatch, StageProgramOptions } from './engine.ts';
import { fedValues } from './fed-values.ts';
import { isAffine, type Values } from './model/affine.ts';
import { compile, type Operation, type RunLayer, type RunOptions } from './model/execute.ts';
import { type FoldedWeights, foldWeights } from './model/folded-weights.ts';
import type { Compile, Feed, FeedConstant } from './tensor-function.ts';

/** What every program of a loaded model is built from. */
export interface ProgramParts {
  readonly graph: Graph;
  readonly toInput: ToInput;
  readonly value: Values;
  readonly compile: Compile;
}

export interface ProgramOptions extends StageProgramOptions, ProgramParts {
  /** Set if the model's tensors stay on a device. */
  readonly residency?: Residency | null;
  readonly isCompiled?: boolean;
  readonly fusesAttention?: boolean;
}

export interface Program {
  readonly options: ProgramOptions;
  readonly partition: Partition;
  readonly layout: TensorLayout;
  readonly statistics: StatisticsLayout;
  readonly prefix: readonly Operation[];
  readonly suffix: readonly Operation[];
  /** The folded weights of the suffix. */
  readonly constants: FoldedWeights;
  /** Names of weights and statistics that a graph gets at each call, such as those that change after every step. */
  readonly fed: ReadonlySet<string>;
  readonly output: Layer;
  readonly outputSpec: OutputSpec;
  /** The training side of the task's objective: its targets and losses. */
  readonly learning: Learning;
  /** Set if the loss's targets depend on the model's outputs. */
  readonly matcher: TargetMatcher | null;
}

export function compileStage(options: ProgramOptions): Program {
  const { graph, trainable, statistics = noStatistics } = options;
  const changing = new Set([...trainable, ...statisticsNames(statistics)]);
  const partition = partitionFor(graph, [...changing], options.boundary);
  const trainableNames = new Set(trainable);
  const specs = graph.layers.flatMap(({ weights }) => weights).filter(({ name }) => trainableNames.has(name));
  const prefix = compile(graph, partition.prefix, partition.boundary);
  const unfolded = new Set(statistics.entries.map(({ path }) => path));
  const suffix = compile(graph, partition.suffix, [graph.output], unfolded);
  const fed = new Set([...changing, ...standardizationWeights, ...fedWeights(graph)]);
  const constants = foldWeights(suffix, { ...options, changing: fed });
  const output = outputLayer(graph);
  invariant(output !== undefined, 'the model has an output layer');
  const { learning } = objectiveOf(options.task);
  const outputSpec = modelOutput(graph);
  return {
    options,
    partition,
    layout: tensorLayout(specs),
    statistics,
    prefix,
    suffix,
    constants,
    fed,
    output,
    outputSpec,
    learning,
    matcher: learning.matcher?.(options.loss, outputSpec) ?? null,
  };
}

/** Whether a layer ends in this activation, in a form that execution can skip to get logits. */
function endsIn(layer: Layer, activation: string): boolean {
  if (layer.kind === 'Softmax') return activation === 'softmax';
  return (
    layer.kind === activation ||
    ((layer.kind === 'Activation' || isAffine(layer)) && activationOf(layer) === activation)
  );
}

/** Returns the model's weight lookup: some weights are fed on each call, and the others are constants. */
export function valuesFrom({ options, fed }: Program, feed: FeedConstant): Values {
  return fedValues(options.value, fed, feed);
}

/** Returns the output layer's path. Throws HeadMismatch if its activation does not match the loss. */
export function requireLogits({ output, learning, options: { loss } }: Program): string {
  const activation = learning.outputActivation(loss);
  if (endsIn(output, activation)) return output.path;
  throw new ThawError(
    'HeadMismatch',
    `${output.path}: the loss ${loss.kind} requires a model that ends in ${activation}`,
  );
}

/** Returns the loss targets: built from labels, or the output of the graph's target layer. */
export function targetsFrom(
  { options: { graph }, learning }: Program,
  inputs: ReadonlyMap<string, tf.Tensor>,
  fromLabels: () => tf.Tensor,
): tf.Tensor {
  if (learning.addTarget) return fromLabels();
  const targets = inputs.get(graph.targets ?? '');
  invariant(targets !== undefined, 'the graph names its targets');
  return targets;
}

/** Feeds the token positions at which the objective needs logits; undefined if it needs all of them. */
export function feedLossPositions<Argument extends { readonly labels: LabelColumn }>(
  { learning: { lossPositions }, options: { graph, lossPositionsMax } }: Program,
  samples: number,
  feed: Feed<Argument>,
): LossPositions | undefined {
  if (!lossPositions) return undefined;
  const [sequenceLength = 1] = inputShapeOf(graph);
  const positionsMax = lossPositionsMax ?? sequenceLength;
  const at = feed(({ labels }) => {
    const numbers = new Int32Array(samples * positionsMax);
    for (const [row, label] of [...labels].entries())
      numbers.fill(row * sequenceLength, row * positionsMax, (row + 1) * positionsMax).set(
        lossPositions(label).map((position) => row * sequenceLength + position),
        row * positionsMax,
      );
    return tf.tensor1d(numbers, 'int32');
  }) as tf.Tensor1D;
  const count = feed(({ labels }) => {
    const flags = new Float32Array(samples * positionsMax);
    for (const [row, label] of [...labels].entries())
      flags.fill(1, row * positionsMax, row * positionsMax + lossPositions(label).length);
    return tf.tensor2d(flags, [samples, positionsMax]);
  }) as tf.Tensor2D;
  return { at, count };
}

/**
 * Runs the LM head (the layer before the final activation) only on the requested positions. `runHead` computes that
 * layer.
 */
export function headAtPositions(
  { output }: Program,
  lossPositions: LossPositions | undefined,
  runHead = runUnchanged,
): RunOptions['around'] {
  return (layer, inputs, run) => {
    if (layer.path !== output.inputs[0]) return run(inputs);
    if (!lossPositions) return runHead(inputs, run);
    const gatherLossPositions = (x: tf.Tensor): tf.Tensor =>
      tf.reshape(tf.gather(asRows(x), lossPositions.at), [...lossPositions.count.shape, x.shape.at(-1) as number]);
    return runHead(inputs.map(gatherLossPositions), run);
  };
}

export const runUnchanged = (inputs: readonly tf.Tensor[], run: RunLayer): tf.Tensor => run(inputs);

/** Flattens the batch and position axes: [positions, width]. */
export function asRows(x: tf.Tensor): tf.Tensor {
  return tf.reshape(x, [-1, x.shape.at(-1) as number]);
}

/** Builds targets from labels: [samples, targetSize]. */
export function targetsOf(
  { learning, outputSpec, options: { loss } }: Program,
  { labels, mixed }: Pick<MicroBatch, 'labels' | 'mixed'>,
): tf.Tensor {
  const { scale, grid, skeleton } = outputSpec;
  const size = learning.targetSize?.(outputSpec, loss) ?? outputSize(outputSpec);
  const targets = new Float32Array(labels.length * size);
  const add = (of: LabelColumn, part: number): void => {
    const share = Math.fround(part);
    let row = 0;
    for (const label of of) {
      learning.addTarget?.(targets.subarray(row * size, (row + 1) * size), label, {
        share,
        scale,
        grid,
        skeleton,
        loss,
      });
      row += 1;
    }
  };
  add(labels, mixed?.share ?? 1);
  if (mixed) add(mixed.labels, 1 - mixed.share);
  return tf.tensor2d(targets, [labels.length, size]);
}

/** Number of output values per sample, over all grid cells. */
export function outputSize({ outputs, grid = { height: 1, width: 1 } }: OutputSpec): number {
  return outputs * grid.height * grid.width;
}
