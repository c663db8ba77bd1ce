// The simulated work of a trainer: batches, features, evaluation and ranking. Each takes virtual time and checks for new
// directives where the real one does. Results are functions of the weights.

import { keyedStream } from '@thaw/common/random/stream.ts';
import { someEvaluated } from '@thaw/coordinator/testing/builders.ts';
import type { Evaluate__Output } from '@thaw/proto/gen/thaw/v1/Evaluate.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { HeadScore } from '@thaw/proto/gen/thaw/v1/HeadScore.ts';
import { addTotals } from '@thaw/tasks/evaluation/totals.ts';
import type { Pass, Workload } from '@thaw/trainer/trainer.ts';
import type { ChunkExtractor } from '@thaw/training/pass/extract-chunks.ts';
import type { EpochBatches } from '@thaw/training/step/epoch-batches.ts';
import { type Assignment, type Membership, ownedShards } from '@thaw/training/step/epoch-work.ts';
import { microBatchAt } from './model-state.ts';
import { samplesOf, wholeModel } from './small-model.ts';
import type { TrainerProcess } from './trainer-process.ts';

export function simulatedWorkload(rank: TrainerProcess): Workload {
  const { world, link } = rank;
  const batchesOf = ({ directive }: Assignment): EpochBatches => ({
    cached: () => [],
    prepare: async () => undefined,
    async make(step, shard) {
      await rank.compute(world.scenario.compute);
      readSample(rank, (step - directive.epochFirstStep) * world.scenario.plan.shards + shard, directive.epoch);
      const at = { step, shard, startsEpoch: step === directive.epochFirstStep, mayDiverge: directive.mayDiverge };
      return { shard, batch: microBatchAt(at), count: samplesOf(at) };
    },
  });
  return {
    dataOf: (assignment) => ({ fill: async () => world.checks.training(rank), batchesOf: () => batchesOf(assignment) }),
    beginStage: async () => undefined,
    warmUp() {
      link.board.enter('features');
      return link.interruptible(rank.work(world.scenario.preparing));
    },
    openPass: async (_assignment, pass) =>
      pass.searchStep ? simulatedSearch(rank, pass) : simulatedExtractor(rank, pass.chunks),
    evaluate: async (work, membership) => ({ evaluated: await evaluateParts(rank, work, membership) }),
    async rankBlocks(membership, open) {
      await open(wholeModel.layout);
      return rankBlocks(rank, membership);
    },
    prefetch: { start: (plan) => world.checks.prefetching(rank, plan), stopUnless: () => undefined },
    forgetBadSamples: () => undefined,
    featureWork: () => ({}),
  };
}

/** Each micro-batch has one sample in a bucket. It has no gradient, so the weights stay comparable when it is skipped. */
function readSample(trainer: TrainerProcess, index: number, epoch: number): void {
  const { world, skipped } = trainer;
  const sample = { set: 'train', index } as const;
  if (world.policyFaults.isDenied(index) && !skipped.has(sample)) {
    skipped.add('train', [index]);
    trainer.send({ badSamples: { samples: [{ split: 'train', id: `${index}.mp4`, reason: 'denied', index }] } });
  }
  if (skipped.has(sample)) world.checks.skipping(trainer, index, epoch);
}

/** The scores depend only on the seed and the candidate. */
function simulatedSearch(trainer: TrainerProcess, { chunks, searchStep }: Pass): ChunkExtractor {
  const { world, link } = trainer;
  const { cuts = [], poolings = [] } = world.scenario.plan.headSearch ?? {};
  const scores: HeadScore[] = [];
  return {
    missingRows: Array.from({ length: chunks }, () => 1),
    lookaheadRows: 0,
    room: () => 'job',
    async extract(chunk) {
      await link.interruptible(trainer.work(world.scenario.preparing));
      link.board.tick();
      const cut = cuts[chunk] as string;
      for (const pooling of searchStep === 'scores' ? poolings : []) {
        const score = keyedStream(world.scenario.seed, 'initialise', cut, pooling).uniform();
        scores.push({ cut, pooling, score, samples: 100 });
      }
    },
    flush: () => trainer.work(world.scenario.transfer),
    scores: () => [...scores],
  };
}

/** A chunk reaches the shared store some time after it was computed, unless its trainer is killed first. */
function simulatedExtractor(trainer: TrainerProcess, chunks: number): ChunkExtractor {
  const { world, link } = trainer;
  const { features } = world.disk;
  const computed: number[] = [];
  return {
    missingRows: Array.from({ length: chunks }, (_, chunk) => Number(!features.has(chunk))),
    lookaheadRows: 1,
    room: () => 'job',
    async extract(chunk) {
      if (features.has(chunk)) return;
      world.checks.extracting(trainer, chunk);
      if (trainer.nextCall !== null) await trainer.compute([0, 0]);
      await link.interruptible(trainer.work(world.scenario.preparing));
      link.board.tick();
      computed.push(chunk);
    },
    async flush() {
      const written = [...computed];
      await trainer.work(world.scenario.transfer);
      for (const chunk of written) features.add(chunk);
    },
  };
}

async function evaluateParts(
  rank: TrainerProcess,
  work: Evaluate__Output,
  { rank: member, revision }: Membership,
): Promise<Evaluated__Output> {
  const { link, world } = rank;
  link.board.enter('evaluate');
  const found: Evaluated__Output[] = [];
  for (const [part, owner] of work.partOwners.entries()) {
    if (owner !== member) continue;
    link.check(revision);
    await rank.compute(world.scenario.compute);
    link.board.tick();
    found.push(evaluatedPart(rank, work, part));
  }
  return {
    parts: found.flatMap(({ parts }) => parts),
    counts: addTotals(found.map(({ counts }) => ({ sums: {}, counts, kept: {} }))).counts,
  };
}

function evaluatedPart({ state, world }: TrainerProcess, work: Evaluate__Output, part: number): Evaluated__Output {
  const { split, partOwners, temperatures } = work;
  const owners = partOwners.map((_, one) => (one === part ? 0 : 1));
  const isHarmful = work.subsetSamples !== undefined && work.stage === world.scenario.harmfulStage;
  const isBaseline = world.disk.state?.stages[work.stage]?.subset === undefined;
  const correct = isHarmful ? (isBaseline ? 9 : 0) + state.hash(2, split, part) : state.hash(11, split, part);
  const once = someEvaluated(owners, 0, correct);
  const losses = temperatures.map((_, i) => [`crossEntropy${i}`, state.hash(1_000_000, split, part, i)]);
  const parts = once.parts.map((one) => ({ ...one, sums: { ...one.sums, ...Object.fromEntries(losses) } }));
  return { ...once, parts };
}

/** Runs one exchange without an update, and computes norms from its sum and the weights. */
async function rankBlocks(rank: TrainerProcess, membership: Membership) {
  const { link, state, world } = rank;
  const { client } = rank.collective;
  const shards = [];
  for (const [number, shard] of ownedShards(membership).entries()) {
    link.check(membership.revision);
    link.board.enter('compute');
    await rank.compute(world.scenario.compute);
    link.board.tick();
    const { gradient, loss } = state.gradients(wholeModel, { step: 1, shard }, client.gradientAt(number));
    const count = samplesOf({ step: 1, shard });
    shards.push({ shard, gradient, count, weight: count, loss });
  }
  link.board.enter('exchange');
  const { sums, exponents } = await link.interruptible(client.exchange({ step: 1, acknowledgedSyncPoint: 0, shards }));
  const norm = (what: string): number => 1 + state.hash(1000, what, ...sums, ...exponents);
  const norms = (block: string) => ({ block, gradient: norm(`${block} gradient`), weights: norm(block) });
  return { count: 64, blocks: ['last', 'middle', 'first'].map(norms) };
}
