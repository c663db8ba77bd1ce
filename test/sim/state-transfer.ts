// State transfer that runs concurrently with training. It uses the production components, with generator steps instead
// of promises.

import { stateTransferStage } from '@thaw/common/wire/frames/frame.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { HandOver__Output } from '@thaw/proto/gen/thaw/v1/HandOver.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import { tensorSetOf } from '@thaw/trainer/train/stage/stage-runtime.ts';
import { partLayout, StateParts } from '@thaw/trainer/train/state/state-parts.ts';
import type { Applied, HeldPart } from '@thaw/trainer/train/state/update-rule.ts';
import { groupOf, hasToBeWhole, wholeFrom } from '@thaw/trainer/train/step/state-transfer.ts';
import { InvariantViolation } from './journal.ts';
import type { Task } from './program.ts';
import { interruptible, memberIndexIn, reducedAfter } from './trainer-loop.ts';
import type { TrainerProcess } from './trainer-process.ts';

type Apply = (part: HeldPart | null) => Applied | null;

/** The state transfer of one directive. `begin` comes first. */
export class StateTransfer {
  readonly #self: TrainerProcess;
  readonly #directive: Directive__Output;
  readonly #train: Train__Output;
  #parts: StateParts | null = null;
  #rounds = 0;
  wholeFrom = 0;

  constructor(self: TrainerProcess, directive: Directive__Output, train: Train__Output) {
    this.#self = self;
    this.#directive = directive;
    this.#train = train;
  }

  isPartial(): boolean {
    return this.#parts !== null && !this.#isSender() && !this.#parts.isWhole();
  }

  *begin(): Task {
    const { handOver, firstStep } = this.#train;
    if (!handOver) return this.#self.stateWay.close();
    const place = memberIndexIn(this.#self, this.#directive);
    if (place === handOver.member || handOver.receiving.includes(place)) {
      yield* this.#open(handOver, place);
      yield* this.#pass(() => null);
    }
    this.wholeFrom = wholeFrom(this.#train, this.#self.state);
    yield* this.#passMore(0, firstStep);
  }

  *afterStep(step: number, apply: Apply): Task<Applied | null> {
    if (this.#parts === null || this.#parts.isWhole()) return apply(null);
    const applied = yield* this.#pass(apply);
    yield* this.#passMore((this.#train.handOver?.partsEachStep ?? 1) - 1, step + 1);
    return applied;
  }

  *#open(handOver: HandOver__Output, place: number): Task {
    const { generation } = this.#directive;
    if (!generation) throw new InvariantViolation('a state transfer has no generation');
    const group = groupOf(generation, place, handOver);
    const layout = partLayout(handOver);
    yield* interruptible(this.#self, 1);
    const tensors = { layout, tensorSet: tensorSetOf(layout) };
    this.#self.stateWay.open({ ...group, stage: stateTransferStage, tensors });
    this.#parts = new StateParts(this.#self.state, handOver);
  }

  *#pass(apply: Apply): Task<Applied | null> {
    const self = this.#self;
    const parts = this.#parts as StateParts;
    const sent = this.#isSender() ? apply(null) : null;
    if (this.#isSender()) parts.write(sent);
    self.phase = 'exchange';
    const round = ++this.#rounds;
    self.stateWay.broadcast(round, this.#isSender() ? parts.words : null);
    const { sums } = yield* reducedAfter(self, self.stateWay, round);
    self.ticks += 1;
    if (this.#isSender()) return sent;
    parts.words.set(sums);
    const applied = apply(parts.held());
    parts.read();
    return applied;
  }

  *#passMore(due: number, nextStep: number): Task {
    const parts = this.#parts;
    if (!parts) return;
    const isDue = (i: number): boolean => i < due || hasToBeWhole(this.#train, nextStep, this.wholeFrom);
    for (let i = 0; !parts.isWhole() && isDue(i); i++) yield* this.#pass(() => null);
    if (!parts.isWhole()) return;
    const { term, revision } = this.#directive;
    if (!this.#isSender()) this.#self.send({ report: { term, revision, handedOver: {} } });
  }

  #isSender(): boolean {
    return this.#train.handOver?.member === memberIndexIn(this.#self, this.#directive);
  }
}
