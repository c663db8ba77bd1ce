// Simulated training: runs a directive's steps, and applies each with the production optimizer once all gradients have
// arrived.

import { noSums, unpackMetrics } from '@thaw/common/evaluation/step-metrics.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import type { Trained } from '@thaw/proto/gen/thaw/v1/Trained.ts';
import type { Applied, HeldPart } from '@thaw/trainer/train/state/update-rule.ts';
import { isHaltAgreed } from '@thaw/trainer/train/step/checkpoints.ts';
import type { Reduced } from './exchange.ts';
import { learningRate } from './model-state.ts';
import type { Task } from './program.ts';
import { StateTransfer } from './state-transfer.ts';
import { computed, exchanged, hostedShards, memberIndexIn, openExchange, restore } from './trainer-loop.ts';
import type { TrainerProcess } from './trainer-process.ts';

/** Returns null if the members agreed to halt before the end of the epoch. */
export function* trainSteps(
  self: TrainerProcess,
  directive: Directive__Output,
  train: Train__Output,
): Task<Trained | null> {
  const place = memberIndexIn(self, directive);
  self.world.checks.training(self);
  const { stage, resetOptimizer, restoring } = train;
  if (restoring.length === 0 || restoring.includes(place)) yield* restore(self, directive, train.restoreDigest);
  if (train.handOver?.receiving.includes(place)) self.gradients.clear();
  const handOver = new StateTransfer(self, directive, train);
  yield* handOver.begin();
  self.position = { appliedStep: train.firstStep - 1, sums: train.soFar };
  const tensors = self.state.enter(stage, resetOptimizer);
  yield* openExchange(self, directive, { stage, tensors });
  const shardsAt = (step: number): readonly number[] =>
    hostedShards(self, directive, step < handOver.wholeFrom ? train.handOver?.shardOwners : undefined);
  for (let step = train.firstStep; step <= train.lastStep; step++) {
    const acknowledgedPlan = self.snapshots.known();
    const reduced = yield* exchanged(self, { step, shards: shardsAt(step), acknowledgedPlan });
    self.phase = 'apply';
    yield self.world.draw('pace', self.world.scenario.apply);
    yield* handOver.afterStep(step, (part) => {
      const applied = apply(self, train, reduced, part);
      standAfter(self, directive, { reduced, penalty: applied?.penalty ?? null, isPartial: handOver.isPartial() });
      return applied;
    });
    const endStoredBy = step === train.lastStep ? train.snapshotMember : null;
    const { acknowledgedPlan: agreed } = reduced;
    const isPartial = handOver.isPartial();
    yield* self.snapshots.afterStep({ directive, step, self: place, acknowledgedPlan: agreed, isPartial, endStoredBy });
    const { revision } = directive;
    if (step < train.lastStep && isHaltAgreed(self.plan, { revision, acknowledgedPlan: agreed })) {
      self.meanwhile = () => computed(self, { step: step + 1, shards: shardsAt(step + 1) });
      return null;
    }
  }
  const seconds = { data: 0, features: 0, compute: 1, exchange: 0, apply: 0, reducedBytes: 0 };
  const { sums } = self.position;
  const stateDigest = self.state.digest();
  return { sums: sums ?? noSums, appliedStep: train.lastStep, stateDigest, frozenIntact: true, seconds };
}

function apply(
  self: TrainerProcess,
  { stage }: Train__Output,
  reduced: Reduced,
  part: HeldPart | null,
): Applied | null {
  const isSkipped = reduced.nonFinite.length > 0 || !Number.isFinite(reduced.loss) || reduced.weight === 0;
  return isSkipped ? null : self.state.apply(stage, reduced, part);
}

interface Done {
  readonly reduced: Reduced;
  readonly penalty: number | null;
  readonly isPartial: boolean;
}

function standAfter(
  self: TrainerProcess,
  { generation }: Directive__Output,
  { reduced, penalty, isPartial }: Done,
): void {
  const { step, count } = reduced;
  const { appliedStep: before, sums } = self.position;
  self.position = { appliedStep: step, sums: addedTo(sums ?? noSums, reduced, penalty) };
  const applied = { generation: generation?.number ?? 0, step, before, samples: count };
  self.world.checks.applied(self, { ...applied, isPartial });
}

/** Adds one step to the sums. `penalty` is null for a skipped step. */
function addedTo(
  sums: EpochSums__Output,
  { loss, count, statistics }: Reduced,
  penalty: number | null,
): EpochSums__Output {
  if (penalty === null) return { ...sums, stepsSkipped: sums.stepsSkipped + 1, learningRate };
  const step = { loss, penalty, ...unpackMetrics(statistics).figures };
  const totals = { ...sums.totals };
  for (const [name, value] of Object.entries(step)) {
    totals[name] = (totals[name] ?? 0) + Math.round(value * fixedPointScale);
  }
  return { count: sums.count + count, stepsSkipped: sums.stepsSkipped, learningRate, totals };
}
