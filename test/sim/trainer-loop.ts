// The simulated trainer's main loop, which mirrors the real one: take a directive, execute it, report, and abandon it
// if a newer one arrives. The computation is fake, but it checks for new directives at the same points.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { rankingStage } from '@thaw/common/wire/frames/frame.ts';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import { aReady } from '@thaw/coordinator/testing/builders.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { Halted } from '@thaw/proto/gen/thaw/v1/Halted.ts';
import type { RankBlocks__Output } from '@thaw/proto/gen/thaw/v1/RankBlocks.ts';
import type { Report } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { StoreState__Output } from '@thaw/proto/gen/thaw/v1/StoreState.ts';
import type { ShardContribution } from '@thaw/trainer/collective/collective.ts';
import { Superseded } from '@thaw/trainer/comms/inbox.ts';
import { evaluateParts } from './evaluation.ts';
import type { Exchange, Reduced, Wanted } from './exchange.ts';
import { passOver } from './first-pass.ts';
import { InvariantViolation } from './journal.ts';
import type { Task } from './program.ts';
import { samplesOf, wholeModel } from './small-model.ts';
import { nowhere, type TrainerProcess } from './trainer-process.ts';
import { trainSteps } from './training.ts';

type Result = Omit<Report, 'term' | 'revision'>;

export function* trainerLoop(self: TrainerProcess): Task {
  const { world } = self;
  yield () => self.welcome !== null;
  yield world.draw('pace', world.scenario.probe);
  self.phase = 'idle';
  self.send({ ready: aReady() });
  for (;;) {
    const directive = yield* self.nextDirective();
    try {
      const result = yield* execute(self, directive);
      self.send({ report: { term: directive.term, revision: directive.revision, ...result } });
      if (directive.finish) return self.finish();
      if (self.meanwhile) yield* self.meanwhile();
      self.phase = 'idle';
    } catch (thrown) {
      if (!(thrown instanceof Superseded)) throw thrown;
    }
  }
}

function* execute(self: TrainerProcess, directive: Directive__Output): Task<Result> {
  const { world } = self;
  self.meanwhile = null;
  if (!directive.train && !directive.halt) self.gradients.clear();
  if (directive.train) {
    const trained = yield* trainSteps(self, directive, directive.train);
    return trained ? { trained } : { halted: standing(self) };
  }
  if (directive.evaluate) {
    yield* restore(self, directive, directive.evaluate.restoreDigest);
    return { evaluated: yield* evaluateParts(self, directive, directive.evaluate) };
  }
  if (directive.store) return { stored: yield* store(self, directive, directive.store) };
  if (directive.rank) return { ranked: yield* rank(self, directive, directive.rank) };
  if (directive.prepare) {
    self.phase = 'features';
    if (directive.prepare.isDealt) {
      yield* passOver(self, directive);
      return { prepared: {} };
    }
    yield* interruptible(self, world.draw('pace', world.scenario.preparing));
    return { prepared: {} };
  }
  if (directive.halt) {
    self.haltedIn = directive.generation?.number ?? 0;
    return { halted: standing(self) };
  }
  return { finished: {} };
}

function standing({ position, state }: TrainerProcess): Halted {
  return { ...position, stateBytes: state.encode().length };
}

function* store(self: TrainerProcess, directive: Directive__Output, { member }: StoreState__Output) {
  if (memberIndexIn(self, directive) !== member) return { digest: '', bytes: 0 };
  return yield* self.snapshots.store();
}

/** Runs one exchange without an update, and computes norms from its sum and the weights. */
function* rank(self: TrainerProcess, directive: Directive__Output, { restoreDigest }: RankBlocks__Output) {
  yield* restore(self, directive, restoreDigest);
  yield* openExchange(self, directive, { stage: rankingStage, tensors: wholeModel });
  const { sums, exponents } = yield* exchanged(self, {
    step: 1,
    shards: hostedShards(self, directive),
    acknowledgedPlan: 0,
  });
  const norm = (what: string): number => 1 + self.state.figure(1000, what, ...sums, ...exponents);
  const blocks = ['last', 'middle', 'first'].map((block) => ({
    ...{ block, gradient: norm(`${block} gradient`), weights: norm(block) },
  }));
  return { count: 64, blocks };
}

/** Restores a state, without interruption by newer directives. It has no training position until it is trained. */
export function* restore(self: TrainerProcess, directive: Directive__Output, digest: string): Task {
  if (digest === '') return;
  self.position = nowhere;
  self.gradients.clear();
  self.phase = 'loading';
  if (digest === sourceState) {
    self.state.restoreSource();
    return;
  }
  const { checks, disk } = self.world;
  const content = yield* self.transfer(`fetching ${digest}`, () => {
    checks.fetching(self, directive, digest);
    return disk.read(digest);
  });
  if (content === null) throw new ThawError('BlobNotFound', `${digest} is missing`);
  self.state.restore(content, digest);
}

/** Opens the exchange, unless it is already open with the same configuration. */
export function* openExchange(
  self: TrainerProcess,
  directive: Directive__Output,
  { stage, tensors }: Pick<Wanted, 'stage' | 'tensors'>,
): Task {
  const { generation } = directive;
  if (!generation) throw new InvariantViolation(`directive ${directive.revision} names no generation`);
  const wanted = { generation, self: memberIndexIn(self, directive), stage, tensors, sender: null };
  if (self.exchange.isOpenFor(wanted)) return;
  self.exchange.close();
  yield* interruptible(self, 1);
  self.exchange.open(wanted);
}

export function hostedShards(
  self: TrainerProcess,
  directive: Directive__Output,
  owners: readonly number[] = directive.generation?.shardOwners ?? [],
): readonly number[] {
  const place = memberIndexIn(self, directive);
  return [...owners.keys()].filter((shard) => owners[shard] === place);
}

interface Contributing {
  readonly step: number;
  readonly shards: readonly number[];
}

/** Reuses gradients that were computed for this step before the membership change. */
export function* computed(self: TrainerProcess, { step, shards }: Contributing): Task<ShardContribution[]> {
  const { exchange, gradients, world } = self;
  const { stage, tensors } = exchange.opened();
  gradients.begin(stage, step, shards);
  const contributions: ShardContribution[] = [];
  for (const shard of shards) {
    check(self);
    self.phase = 'compute';
    contributions.push(gradients.found(shard) ?? gradients.add(yield* gradientOf(shard)));
  }
  return contributions;

  function* gradientOf(shard: number): Task<ShardContribution> {
    yield world.draw('pace', world.scenario.compute);
    const gradient = gradients.next();
    const found = self.state.gradient(tensors, { step, shard }, gradient);
    self.ticks += 1;
    const count = samplesOf({ step, shard });
    return { shard, count, weight: count, ...found, gradient };
  }
}

export function* exchanged(
  self: TrainerProcess,
  { acknowledgedPlan, ...contributing }: Contributing & { readonly acknowledgedPlan: number },
): Task<Reduced> {
  const { exchange } = self;
  const contributions = yield* computed(self, contributing);
  self.phase = 'exchange';
  exchange.contribute(contributing.step, acknowledgedPlan, contributions);
  return yield* reducedAfter(self, exchange, contributing.step);
}

export function* reducedAfter(self: TrainerProcess, exchange: Exchange, step: number): Task<Reduced> {
  yield () => self.directive !== null || exchange.resultOf(step) !== null;
  if (self.directive) throw new Superseded();
  return exchange.resultOf(step) as Reduced;
}

/** Throws Superseded when a newer directive is there. */
export function check(self: TrainerProcess): void {
  if (self.directive) throw new Superseded();
}

export function* interruptible(self: TrainerProcess, milliseconds: number): Task {
  const { time } = self.world;
  const until = time.now + milliseconds;
  self.after(milliseconds, () => undefined);
  yield () => self.directive !== null || time.now >= until;
  if (self.directive) throw new Superseded();
}

export function memberIndexIn(self: TrainerProcess, { revision, generation }: Directive__Output): number {
  const place = generation?.members.findIndex(({ incarnation }) => incarnation === self.incarnation) ?? -1;
  if (place < 0)
    throw new InvariantViolation(`${self.name} received work in directive ${revision}, but is not a member`);
  return place;
}
