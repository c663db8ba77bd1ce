// A simulated trainer process: the production session, its state and its main loop. It can be killed, paused and
// resumed, asked to leave, and partitioned. Messages are queued while it is paused.

import type { Digest } from '@thaw/common/data/digest.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CoordinatorMessage } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Plan__Output } from '@thaw/proto/gen/thaw/v1/Plan.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { ShardContribution } from '@thaw/trainer/collective/collective.ts';
import type { Phase } from '@thaw/trainer/comms/progress-board.ts';
import { createSession, type Session } from '@thaw/trainer/comms/session.ts';
import { createStepGradients, type StepGradients } from '@thaw/trainer/train/step/step-gradients.ts';
import { SimulatedCheckpoints } from './checkpoints.ts';
import { Connection } from './connection.ts';
import { Exchange } from './exchange.ts';
import { InvariantViolation } from './journal.ts';
import { ModelState } from './model-state.ts';
import { ProcessClock } from './process-clock.ts';
import { ProcessPause } from './process-pause.ts';
import { Program, type Task } from './program.ts';
import { trainerLoop } from './trainer-loop.ts';
import { toTrainer } from './wire.ts';
import type { World } from './world.ts';

/** A link to other processes that can be partitioned independently. */
export type Link = 'session' | 'sending' | 'receiving';

const heartbeatMilliseconds = 1000;
/** How long a leaving trainer waits for the coordinator to release it. */
const letGoMilliseconds = 15_000;
/** The delay between a goodbye or an error and the process's exit. */
const closingMilliseconds = [1, 100] as const;

export interface Position {
  readonly appliedStep: number;
  readonly sums: EpochSums__Output | null;
}

export const nowhere: Position = { appliedStep: 0, sums: null };

export interface Identity {
  readonly incarnation: string;
  readonly name: string;
  readonly pid: number;
}

export class TrainerProcess implements Identity {
  readonly incarnation: string;
  readonly name: string;
  readonly pid: number;
  readonly world: World;
  readonly exchange: Exchange;
  /** The exchange used for state transfer. */
  readonly stateWay: Exchange;
  readonly node: string;
  readonly gradients: StepGradients<ShardContribution>;
  readonly state: ModelState;
  readonly snapshots: SimulatedCheckpoints;
  readonly #clock: ProcessClock;
  readonly #session: Session;
  readonly #connection: Connection;
  readonly #program: Program;
  readonly #cutUntil: Record<Link, number> = { session: 0, sending: 0, receiving: 0 };
  readonly #standstill = new ProcessPause();
  #isClosing = false;
  isAlive = true;
  welcome: Welcome__Output | null = null;
  /** The newest directive, until the trainer takes it. */
  directive: Directive__Output | null = null;
  plan: Plan__Output | null = null;
  position: Position = nowhere;
  /** The trainer has promised to apply no step from a generation below this one. */
  haltedIn = 0;
  /** What the trainer does until the next directive. */
  meanwhile: (() => Task<unknown>) | null = null;
  ticks = 0;
  /** The current slowdown factor. */
  slowness = 1;
  phase: Phase = 'loading';

  constructor(world: World, identity: Identity) {
    this.world = world;
    this.incarnation = identity.incarnation;
    this.name = identity.name;
    this.pid = identity.pid;
    const { nodes } = world.scenario;
    this.node = nodes === 0 ? '' : `node-${this.pid % nodes}`;
    this.#clock = new ProcessClock(world.time, world.clockRate());
    this.exchange = new Exchange(this);
    this.stateWay = new Exchange(this);
    this.gradients = createStepGradients(this.exchange);
    this.state = new ModelState(world.scenario.optimizers);
    this.snapshots = new SimulatedCheckpoints(this);
    this.#session = createSession(
      { ...identity, node: this.node },
      {
        welcome: (welcome) => {
          this.welcome = welcome;
        },
        directive: (directive) => {
          this.directive = directive;
        },
        plan: (plan) => {
          this.plan = plan;
        },
        fatal: (error) => this.fail(error),
      },
    );
    this.#connection = new Connection(this, this.#session);
    this.#program = new Program(this, trainerLoop(this));
  }

  start(): void {
    this.#connection.open();
    this.#beatLater();
    this.run(() => undefined);
  }

  /** Runs an event in this process. It is dropped after exit, and deferred while paused. */
  run(happen: () => void): void {
    if (!this.isAlive) return;
    if (this.#standstill.keeps(happen)) return;
    happen();
    if (!this.isAlive || this.#isClosing) return;
    this.#program.wake();
    this.snapshots.wake();
  }

  after(milliseconds: number, happen: () => void): void {
    this.world.time.after(this.#clock.trueMilliseconds(milliseconds), () => this.run(happen));
  }

  /** Monotonic milliseconds. */
  now(): number {
    return this.#clock.monotonic();
  }

  /** Receives a message over a stale stream. */
  hear(message: CoordinatorMessage): void {
    this.run(() => this.#session.received(toTrainer(message)));
  }

  send(message: TrainerMessage): void {
    this.#session.send(message);
  }

  /** Takes the newest pending directive. Directives that it superseded are never executed. */
  *nextDirective(): Task<Directive__Output> {
    yield () => this.directive !== null;
    const { directive } = this;
    this.directive = null;
    if (!directive) throw new InvariantViolation('a directive went away');
    return directive;
  }

  isCutOff(what: Link): boolean {
    return this.#cutUntil[what] > this.world.time.now;
  }

  cutOff(what: Link, milliseconds: number): void {
    this.#cutUntil[what] = this.world.time.now + milliseconds;
    if (what === 'session') this.#connection.break(true);
  }

  mend(): void {
    Object.assign(this.#cutUntil, { session: 0, sending: 0, receiving: 0 });
  }

  get isStopped(): boolean {
    return this.#standstill.isStopped;
  }

  stop(): void {
    this.#standstill.stop();
  }

  wake(): void {
    this.#standstill.wake((happen) => this.run(happen));
  }

  /** `isNoticed`: whether the coordinator's end of the stream breaks too, as it does not when a machine is gone. */
  kill(isNoticed: boolean): void {
    this.#connection.break(isNoticed);
    this.#end('SIGKILL');
  }

  leave(reason: string): void {
    this.run(() => {
      if (this.#isClosing) return;
      if (!this.#session.connected()) return this.#goodbye(reason);
      this.send({ leaving: { reason } });
      this.after(letGoMilliseconds, () => this.#goodbye(`${reason}, not let go`));
    });
  }

  #goodbye(reason: string): void {
    if (this.#isClosing) return;
    this.send({ goodbye: { appliedStep: this.position.appliedStep, reason } });
    this.#close('exit code 143');
  }

  /** Exits like a real trainer after an error. */
  fail(thrown: unknown): void {
    if (thrown instanceof InvariantViolation) throw thrown;
    if (this.#isClosing) return;
    const { code, message } = toThawError(thrown);
    this.world.journal.note(this.name, `fails: ${code}: ${message}`);
    this.send({ failure: { code, message } });
    this.#close('exit code 1');
  }

  finish(): void {
    this.#close('exit code 0');
  }

  #close(reason: string): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    this.exchange.close();
    this.stateWay.close();
    this.after(this.world.draw('pace', closingMilliseconds), () => {
      this.#connection.close();
      this.#end(reason);
    });
  }

  #end(reason: string): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    this.world.trainers.delete(this.incarnation);
    this.world.launcher.ended(this, reason);
  }

  #waitingFor(): string {
    return [this.exchange, this.stateWay].flatMap(({ waitingFor }) => waitingFor || []).join(', ');
  }

  #beatLater(): void {
    this.after(heartbeatMilliseconds, () => {
      const { phase, ticks } = this;
      const { appliedStep: step } = this.position;
      if (this.#session.connected()) this.send({ heartbeat: { step, phase, ticks, waitingFor: this.#waitingFor() } });
      this.#beatLater();
    });
  }

  /** Moves a blob from or to the coordinator, trying as often as the real client does. Throws CoordinatorLost. */
  *transfer<T>(what: string, move: () => T): Task<T> {
    for (let attempt = 1; ; attempt++) {
      yield this.world.draw('pace', this.world.scenario.transfer);
      yield () => !this.world.coordinator.isStopped;
      if (this.world.coordinator.isUp && !this.isCutOff('session')) return move();
      if (attempt >= attemptsMax) throw new ThawError('CoordinatorLost', `${what}: no connection`);
      yield retryMilliseconds;
    }
  }

  *store(content: Uint8Array): Task<{ readonly digest: Digest; readonly bytes: number }> {
    const digest = yield* this.transfer('storing a state', () => this.world.disk.put(content));
    return { digest, bytes: content.length };
  }
}

const attemptsMax = 5;
const retryMilliseconds = 200;
