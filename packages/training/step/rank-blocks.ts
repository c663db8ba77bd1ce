// Measures each model block's gradient norm relative to its weight norm. It runs one all-reduce like a training step's,
// over the first samples of every shard, without applying an update. The sum is exact (docs/collective.md), so the
// norms are bitwise identical on every member, for any number of members. Gradients are summed before taking the norm,
// because summing per-batch squared norms would favor noisy blocks.

import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EngineModel, MicroBatch, StageProgram } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Block } from '@thaw/graph/graph.ts';
import { rankableBlocks } from '@thaw/graph/stages/ranked.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { BlockNorms__Output } from '@thaw/proto/gen/thaw/v1/BlockNorms.ts';
import type { Ranked__Output } from '@thaw/proto/gen/thaw/v1/Ranked.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import type { Collective, ShardContribution, StepResult } from '../collective/collective.ts';
import type { CommsLink } from '../link/comms-link.ts';
import { type JobContext, programOptions } from '../stage/job-context.ts';
import { microBatchOf, weightsOf } from '../stage/micro-batch.ts';

/**
 * Maximum micro-batch size, independent of the stages'. It is small because the backward pass covers the whole
 * backbone, whose activations must fit in memory.
 */
const microBatchMax = 16;

export interface RankBlocksWork {
  readonly revision: number;
  /** Shards that this member hosts. */
  readonly owned: readonly number[];
  readonly context: JobContext;
  /** The model, with the weights to measure. */
  readonly model: EngineModel;
  readonly loadBlock: LoadBlock;
  readonly collective: Pick<Collective, 'exchange' | 'gradientAt'>;
  /** Opens the collective for these tensors. */
  readonly open: (layout: TensorLayout) => Promise<void>;
  readonly link: Pick<CommsLink, 'board' | 'check' | 'interruptible'>;
}

export async function measureBlocks(work: RankBlocksWork): Promise<Ranked__Output> {
  const { context, model, link } = work;
  const microBatch = microBatchOfRanking(context);
  const blocks = rankableBlocks(context.graph);
  const trainable = blocks.flatMap((block) => tensorsOf(context, block));
  const program = model.stageProgram(programOptions(context, { trainable, microBatch }));
  try {
    await work.open(program.layout);
    const refs = work.owned.map((shard) => [shard, firstSamples(context, shard)] as const);
    link.board.enter(
      'compute',
      refs.reduce((sum, [, shardRefs]) => sum + shardRefs.length, 0),
    );
    const shards: ShardContribution[] = [];
    const part = new Float32Array(program.layout.length);
    for (const [shard, shardRefs] of refs) {
      const gradient = work.collective.gradientAt(shards.length).fill(0);
      shards.push(await shardGradient(work, program, { shard, refs: shardRefs, gradient, part }));
    }
    link.board.enter('exchange');
    const exchange = work.collective.exchange({ step: 1, acknowledgedSyncPoint: 0, shards });
    const result = await link.interruptible(exchange);
    requireMeasured(result, program.layout);
    const norms = (block: Block) => blockNorms(work, { block, result, layout: program.layout });
    return { blocks: blocks.map(norms), count: result.count };
  } finally {
    program.dispose();
  }
}

/** Samples in a micro-batch. It divides the block size, so that whole micro-batches make a block. */
function microBatchOfRanking({ graph }: Pick<JobContext, 'graph'>): number {
  return Math.min(microBatchMax, blockSizeOf(graph));
}

/** Names of a block's trainable tensors. */
function tensorsOf({ graph }: JobContext, { layers }: Block): string[] {
  const specs = graph.layers.filter(({ path }) => layers.includes(path)).flatMap(({ weights }) => weights);
  return specs.filter(({ role }) => !role.startsWith('moving')).map(({ name }) => name);
}

/** The first samples of the shard in the order of epoch 0, one block of them, as training sees them in view 0. */
function firstSamples({ job, graph, shards }: JobContext, shard: number): SampleRef[] {
  const order = epochOrder({ seed: job.train.seed, epoch: 0, shard, rows: shards[shard] as Uint32Array });
  return Array.from(order.slice(0, blockSizeOf(graph)), (index): SampleRef => ({ set: 'train', index, view: 0 }));
}

interface ShardWork {
  readonly shard: number;
  readonly refs: readonly SampleRef[];
  /** The shard's gradient: zeros, to which the gradients of its micro-batches are added. */
  readonly gradient: Float32Array;
  /** Scratch buffer for one micro-batch's gradient. */
  readonly part: Float32Array;
}

async function shardGradient(
  { context, loadBlock, link, revision }: RankBlocksWork,
  program: StageProgram,
  { shard, refs, gradient, part }: ShardWork,
): Promise<ShardContribution> {
  const sums = { shard, gradient, count: 0, weight: 0, loss: 0 };
  if (refs.length === 0) return sums;
  const { input, present } = await link.interruptible(loadBlock(refs));
  const features = program.features(input);
  const microBatch = microBatchOfRanking(context);
  for (let start = 0; start < refs.length; start += microBatch) {
    link.check(revision);
    const batch = batchAt({ start, refs, present, features }, context);
    const count = batch.weights.filter((weight) => weight > 0).length;
    if (count > 0) {
      const { loss } = program.gradients(batch, part);
      for (let i = 0; i < part.length; i++) gradient[i] = (gradient[i] as number) + (part[i] as number);
      sums.count += count;
      sums.weight += count;
      sums.loss += loss;
    }
    link.board.tick(batch.sampleIds.length);
  }
  return sums;
}

interface Rows {
  readonly start: number;
  readonly refs: readonly SampleRef[];
  readonly present: readonly boolean[];
  readonly features: Float32Array;
}

/** The micro-batch that begins at row `start`, not mixed. */
function batchAt(
  { start, refs, present, features }: Rows,
  context: Pick<JobContext, 'job' | 'manifest' | 'graph'>,
): MicroBatch {
  const microBatch = microBatchOfRanking(context);
  const floats = features.length / blockSizeOf(context.graph);
  const end = start + microBatch;
  const rows = {
    refs: refs.slice(start, end),
    present: present.slice(start, end),
    features: features.slice(start * floats, end * floats),
    microBatch,
    epoch: 0,
  };
  return microBatchOf(context, rows, weightsOf(context));
}

function requireMeasured({ count, nonFinite }: StepResult, { entries }: TensorLayout): void {
  const where = 'ranking blocks for unfreezing';
  const [bad] = nonFinite;
  if (bad !== undefined) {
    const tensor = entries[bad]?.name ?? `tensor ${bad}`;
    throw new ThawError('NonFinite', `${where}: the gradient of ${tensor} contains NaN or infinity`, {
      data: { tensor },
    });
  }
  if (count === 0) throw new ThawError('TooManyBadSamples', `${where}: no sample could be read`);
}

interface Measured {
  readonly block: Block;
  readonly result: StepResult;
  readonly layout: TensorLayout;
}

/**
 * Norms of a block's gradient and weights, in float64 and in the layout's order. The gradient is the mean over the
 * samples, as in an update.
 */
function blockNorms({ context, model }: RankBlocksWork, { block, result, layout }: Measured): BlockNorms__Output {
  const names = new Set(tensorsOf(context, block));
  const values = model.readWeights([...names]);
  const sums = { gradient: 0, weights: 0 };
  for (const [index, { name, offset, length }] of layout.entries.entries()) {
    if (!names.has(name)) continue;
    const scale = 2 ** -(result.exponents[index] as number) / result.weight;
    for (let i = offset; i < offset + length; i++) sums.gradient += ((result.sums[i] as number) * scale) ** 2;
    for (const value of values.get(name)?.data ?? []) sums.weights += value ** 2;
  }
  return { block: block.name, gradient: Math.sqrt(sums.gradient), weights: Math.sqrt(sums.weights) };
}
