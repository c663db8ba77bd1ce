// Invariants that are checked throughout a run, with a global view that no process has. The fault-free run is the
// reference for states and decisions. It runs the same code, so step numbers and sample counts are checked without it.

import { sourceState } from '@thaw/common/wire/source-state.ts';
import type { JobState } from '@thaw/coordinator/core/state/state.ts';
import type { CoordinatorMessage } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { Prefetch__Output } from '@thaw/proto/gen/thaw/v1/Prefetch.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import { stageShards } from '@thaw/schedule/resolved-stage.ts';
import type { Round } from '@thaw/schedule/rounds.ts';
import { InvariantViolation } from './journal.ts';
import { hasNan, samplesOf } from './small-model.ts';
import type { TrainerProcess } from './trainer-process.ts';
import type { World } from './world.ts';

export interface Applied {
  readonly generation: number;
  /** The last step of the round. */
  readonly step: number;
  /** The round's all-reduced sample count. */
  readonly samples: number;
}

/** The time in which a recovered sample must reach the trainers once all faults have ended. */
const recoveryMillisecondsMax = 60_000;

export class Checks {
  /** The epochs in which each sample was skipped. */
  readonly skippedEpochs = new Map<number, Set<number>>();
  readonly #world: World;
  /** The state digest after each step, from the fault-free run if there is one. */
  readonly states = new Map<number, string>();
  readonly #expected: ReadonlyMap<number, string> | null;
  /** The member of the current pass that has started each chunk. */
  readonly #extractors = new Map<number, string>();
  #coordinatorId = '';
  #restoreStep = 0;
  /** The highest step that any trainer has applied. */
  #highestStep = 0;

  constructor(world: World, expected: ReadonlyMap<number, string> | null) {
    this.#world = world;
    this.#expected = expected;
  }

  applied(rank: TrainerProcess, { generation, step, samples }: Applied): void {
    const where = `${rank.name} applied step ${step} of generation ${generation}`;
    this.#world.journal.note(rank.name, `applied step ${step} of generation ${generation}`);
    expect(generation >= rank.haltedIn, `${where} after it halted for generation ${rank.haltedIn}`);
    const directive = rank.directive?.train as Train__Output;
    const round = this.#nextRound(rank, directive);
    expect(step === round.last, `${where} after step ${round.first - 1}; expected step ${round.last}`);
    expect(round.first <= this.#highestStep + 1, `${where}, but no trainer has applied step ${round.first - 1}`);
    this.#highestStep = Math.max(this.#highestStep, step);
    const expectedSamples = this.#samplesIn(round, directive);
    expect(samples === expectedSamples, `${where} with ${samples} samples; expected ${expectedSamples}`);
    const digest = rank.state.digest();
    const expected = this.#expected?.get(step) ?? this.states.get(step) ?? digest;
    expect(digest === expected, `${where} and holds ${digest}; expected ${expected}`);
    this.states.set(step, digest);
  }

  skipping({ name }: TrainerProcess, index: number, epoch: number): void {
    const { time, scenario, policyFaults } = this.#world;
    const healedAt = Math.max(scenario.quietAt, policyFaults.deniedUntil) + policyFaults.delayMilliseconds;
    const roundMilliseconds = Math.max(...scenario.localSteps) * scenario.plan.shards * scenario.compute[1];
    expect(
      time.now < healedAt + recoveryMillisecondsMax + 2 * roundMilliseconds,
      `${name} still skips sample ${index}, which is readable`,
    );
    this.skippedEpochs.set(index, (this.skippedEpochs.get(index) ?? new Set<number>()).add(epoch));
  }

  /** A trainer prefetches only for a stage that streams copies, and only once the shared store has the copies. */
  prefetching(trainer: TrainerProcess, { stage, rank, shardOwners }: Prefetch__Output): void {
    const { name, directive } = trainer;
    this.#world.journal.note(name, `prefetches for stage ${stage}`);
    expect(this.#world.scenario.plan.stages[stage]?.streamsCopies === true, `${name} prefetches for stage ${stage}`);
    expect(shardOwners.includes(rank), `${name} prefetches without a shard in directive ${directive?.revision}`);
    this.training(trainer);
  }

  /** All shared features must exist before training starts. */
  training({ name }: TrainerProcess): void {
    const { disk, scenario } = this.#world;
    const [{ size }, { chunks = 0 }] = [disk.features, scenario.plan];
    expect(size === chunks, `${name} trains with features for only ${size} of ${chunks} chunks`);
  }

  /** A chunk is computed again only after the trainer that had it was removed, or the pass was restarted. */
  extracting({ name, incarnation, directive }: TrainerProcess, chunk: number): void {
    const { chunks, directive: current } = this.#world.disk.state ?? {};
    if (current?.revision !== directive?.revision || !chunks?.assigned[incarnation]?.chunks.includes(chunk)) return;
    const other = this.#extractors.get(chunk);
    expect(other === undefined, `${name} computes chunk ${chunk}, which ${other} has started`);
    this.#extractors.set(chunk, incarnation);
  }

  /** A directive must be persisted before it is sent. */
  leaving({ directive }: CoordinatorMessage): void {
    const { directivesIssued = 0 } = this.#world.disk.state ?? {};
    const revision = Number(directive?.revision ?? 0);
    expect(
      revision <= directivesIssued,
      `directive ${revision} was sent, but the last stored directive is ${directivesIssued}`,
    );
  }

  /** The state that a directive refers to must exist while the directive is current. */
  fetching(rank: TrainerProcess, digest: string): void {
    const { term, revision } = rank.directive ?? {};
    const { coordinator, disk } = this.#world;
    const { state, isUp } = coordinator;
    const isCurrent = isUp && state.term === term && state.directive?.revision === revision;
    const what = `${rank.name} restores ${digest} for directive ${revision}, but it is missing`;
    expect(!isCurrent || disk.read(digest) !== null, what);
  }

  /** Runs after every stored coordinator decision. */
  decided(state: JobState): void {
    const { disk } = this.#world;
    for (const [chunk, member] of this.#extractors) if (!state.chunks?.assigned[member]) this.#extractors.delete(chunk);
    const [newest] = state.restorePoints;
    const step = newest?.step ?? 0;
    if (state.coordinatorId !== this.#coordinatorId || disk.damaged.size > 0) this.#restoreStep = 0;
    expect(step >= this.#restoreStep, `the restore point went back from step ${this.#restoreStep} to ${step}`);
    this.#coordinatorId = state.coordinatorId;
    this.#restoreStep = step;
    for (const point of state.restorePoints) {
      // The remains of a corrupt restore point are removed before the decision to continue without it.
      const isDamaged = [point.digest, ...point.states].some((digest) => disk.damaged.has(digest));
      const missing = isDamaged ? [] : disk.missingOf(point);
      expect(missing.length === 0, `the restore point of step ${point.step} names ${missing}, which is missing`);
    }
    const { directive } = state;
    const restored = directive && 'train' in directive.work ? directive.work.train.restoreDigest : '';
    expect(
      ['', sourceState].includes(restored) || disk.read(restored) !== null,
      `directive ${directive?.revision} restores ${restored}, which is gone`,
    );
  }

  /** The steps that must follow the trainer's state. Only a replaced state takes its position from the directive. */
  #nextRound({ state }: TrainerProcess, { stage, firstStep, lastStep }: Train__Output): Round {
    const first = state.appliedStep === null ? firstStep : state.appliedStep + 1;
    const localSteps = this.#world.scenario.localSteps[stage] as number;
    return { first, last: Math.min(lastStep, first + localSteps - 1) };
  }

  /** The samples of all shards in a round. With local steps, a shard does not count a step that it skips for NaN. */
  #samplesIn({ first, last }: Round, { stage, epochFirstStep }: Train__Output): number {
    const { plan, localSteps } = this.#world.scenario;
    let samples = 0;
    for (let step = first; step <= last; step++) {
      for (let shard = 0; shard < stageShards(plan, plan.stages[stage]); shard++) {
        const at = { step, shard, startsEpoch: step === epochFirstStep };
        if (localSteps[stage] === 1 || !hasNan(at)) samples += samplesOf(at);
      }
    }
    return samples;
  }
}

function expect(isSo: boolean, what: string): void {
  if (!isSo) throw new InvariantViolation(what);
}
