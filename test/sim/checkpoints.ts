// A simulated trainer's checkpoints. As in production, they are taken after a planned step or at the end of an epoch,
// run concurrently with training, and are reported once hashed or stored.

import { digestOf } from '@thaw/common/data/digest.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { SnapshotTaken } from '@thaw/proto/gen/thaw/v1/SnapshotTaken.ts';
import { Program, type Task } from './program.ts';
import type { TrainerProcess } from './trainer-process.ts';

const underWayMax = 2;

export interface StepDone {
  readonly directive: Directive__Output;
  readonly step: number;
  readonly self: number;
  /** The highest plan that every member knows. */
  readonly acknowledgedPlan: number;
  readonly isPartial: boolean;
  /** Set after the epoch's last step. */
  readonly endStoredBy: number | null;
}

export class SimulatedCheckpoints {
  readonly #owner: TrainerProcess;
  #carriedOut = 0;
  #underWay = 0;
  #programs: Program[] = [];
  /** The most recent state stored, or being stored, for a checkpoint. */
  #newest: { readonly digest: string; isStored: boolean } | null = null;

  constructor(owner: TrainerProcess) {
    this.#owner = owner;
  }

  known(): number {
    return this.#owner.plan?.number ?? 0;
  }

  /** Advances pending checkpoints after each event in the process. */
  wake(): void {
    for (const program of this.#programs) program.wake();
  }

  *afterStep(done: StepDone): Task {
    const plan = done.acknowledgedPlan > this.#carriedOut ? this.#owner.plan : null;
    this.#carriedOut = Math.max(this.#carriedOut, done.acknowledgedPlan);
    if (done.endStoredBy !== null) yield* this.#take(done, done.endStoredBy === done.self);
    else if (plan && !(plan.halt && plan.number === done.acknowledgedPlan))
      yield* this.#take(done, plan.number === done.acknowledgedPlan && plan.snapshot?.member === done.self);
  }

  /** Stores the current state, unless it was the last one stored. */
  *store(): Task<{ readonly digest: string; readonly bytes: number }> {
    const content = this.#owner.state.encode();
    const newest = this.#newest;
    const { digest } = newest ?? {};
    if (!newest || digest !== digestOf(content)) return yield* this.#owner.store(content);
    yield () => newest.isStored;
    const { disk } = this.#owner.world;
    const isThere = yield* this.#owner.transfer('keeping a state', () => disk.keep(newest.digest));
    return isThere ? { digest: newest.digest, bytes: content.length } : yield* this.#owner.store(content);
  }

  *#take(done: StepDone, isStoring: boolean): Task {
    const { sums } = this.#owner.position;
    if (done.isPartial) return this.#say(done, { digest: '', bytes: 0, plan: this.#carriedOut, sums });
    yield () => this.#underWay < underWayMax;
    this.#underWay += 1;
    const program: Program = new Program(
      this.#owner,
      this.#finish(done, isStoring, () => this.#ended(program)),
    );
    this.#programs.push(program);
    program.wake();
  }

  #ended(program: Program): void {
    this.#underWay -= 1;
    this.#programs = this.#programs.filter((one) => one !== program);
  }

  #say({ directive, step }: StepDone, said: Pick<SnapshotTaken, 'digest' | 'bytes' | 'plan' | 'sums'>): void {
    const { term, revision } = directive;
    this.#owner.send({ snapshotTaken: { term, revision, step, pauseSeconds: 0, ...said } });
  }

  *#finish(done: StepDone, isStoring: boolean, ended: () => void): Task {
    const { state, position, world } = this.#owner;
    const [plan, { sums }] = [this.#carriedOut, position];
    const content = state.encode();
    const storing = isStoring ? { digest: digestOf(content), isStored: false } : null;
    this.#newest = storing;
    if (storing) {
      yield* this.#owner.store(content);
      storing.isStored = true;
    } else yield world.draw('pace', world.scenario.transfer);
    this.#say(done, { digest: digestOf(content), bytes: isStoring ? content.length : 0, plan, sums });
    ended();
  }
}
