// A simulated trainer process: the production session and main loop, on a simulated model, link and collective. It can
// be killed, paused and resumed, asked to leave, and partitioned. Messages are queued while it is paused.

import assert from 'node:assert/strict';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { aReady } from '@thaw/coordinator/testing/builders.ts';
import type { CoordinatorMessage } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { type ExitWatch, exitWatch } from '@thaw/trainer/comms/exit-watch.ts';
import { heartbeat } from '@thaw/trainer/comms/heartbeat.ts';
import { resourceLedger } from '@thaw/trainer/comms/resource-ledger.ts';
import { createSession, type Session } from '@thaw/trainer/comms/session.ts';
import { followDirectives, type TrainerLink } from '@thaw/trainer/trainer.ts';
import { SkippedSamples } from '@thaw/training/data/skipped-samples.ts';
import { createInbox } from '@thaw/training/link/inbox.ts';
import { SimulatedCollective } from './collective.ts';
import { Connection } from './connection.ts';
import { InvariantViolation } from './journal.ts';
import { ModelState } from './model-state.ts';
import { ProcessClock } from './process-clock.ts';
import { ProcessPause } from './process-pause.ts';
import type { Range } from './scenario.ts';
import { simulatedLink } from './trainer-link.ts';
import { toTrainer } from './wire.ts';
import { simulatedWorkload } from './workload.ts';
import type { World } from './world.ts';

/** A link to other processes that can be partitioned independently. */
export type Link = 'session' | 'sending' | 'receiving';

const heartbeatMilliseconds = 1000;
/** How long a leaving trainer waits for the coordinator to release it. */
const letGoMilliseconds = 15_000;
/** The delay between a goodbye or an error and the process's exit. */
const closingMilliseconds = [1, 100] as const;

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
  readonly node: string;
  readonly state: ModelState;
  readonly link: TrainerLink;
  readonly collective: SimulatedCollective;
  readonly #stateCollective: SimulatedCollective;
  readonly #clock: ProcessClock;
  readonly #inbox = createInbox();
  readonly #session: Session;
  readonly #connection: Connection;
  readonly #exiting: ExitWatch;
  readonly #cutUntil: Record<Link, number> = { session: 0, sending: 0, receiving: 0 };
  readonly #standstill = new ProcessPause();
  #isClosing = false;
  isAlive = true;
  welcome: Welcome__Output | null = null;
  /** The directive that the trainer has taken last. */
  directive: Directive__Output | null = null;
  newestRevision = 0;
  /** The trainer has promised to apply no step from a generation below this one. */
  haltedIn = 0;
  /** The current slowdown factor. */
  slowness = 1;
  /** The fault of the next GPU call: a hang, or a compilation of this many milliseconds. */
  nextCall: 'hang' | number | null = null;
  #isHung = false;
  readonly skipped = new SkippedSamples();

  constructor(world: World, identity: Identity) {
    this.world = world;
    this.incarnation = identity.incarnation;
    this.name = identity.name;
    this.pid = identity.pid;
    const { nodes } = world.scenario;
    this.node = nodes === 0 ? '' : `node-${this.pid % nodes}`;
    this.#clock = new ProcessClock(world.time, world.clockRate());
    this.state = new ModelState(world.scenario, () => this.work([0, world.scenario.compute[1]]));
    this.link = simulatedLink(this, this.#inbox);
    this.collective = new SimulatedCollective(this);
    this.#stateCollective = new SimulatedCollective(this);
    this.#exiting = exitWatch(this.link.board, () => this.#killAsHung());
    this.#session = createSession(
      { ...identity, node: this.node },
      {
        welcome: (welcome) => {
          this.welcome = welcome;
          this.#inbox.receive({ kind: 'welcome', welcome });
        },
        directive: (directive) => {
          this.newestRevision = directive.revision;
          if (directive.finish) this.#exiting.start();
          if (!this.#isClosing) this.#inbox.receive({ kind: 'directive', directive });
        },
        syncPoint: (syncPoint) => this.#inbox.receive({ kind: 'syncPoint', syncPoint }),
        chunks: (chunks) => this.#inbox.receive({ kind: 'chunks', chunks }),
        fatal: (error) => (error.code === 'TrainerHung' ? this.#killAsHung() : this.fail(error)),
      },
    );
    this.#connection = new Connection(this, this.#session);
  }

  start(): void {
    this.#connection.open();
    this.#beatLater();
    this.#main().then(
      () => this.#close('exit code 0'),
      (thrown: unknown) => this.fail(thrown),
    );
  }

  async #main(): Promise<void> {
    const { world, incarnation, link } = this;
    await this.#inbox.welcome();
    const fault = world.policyFaults.atStart.shift();
    if (fault === 'noGpu') throw new ThawError('EngineUnavailable', 'TensorFlow sees no GPU');
    await this.work(world.scenario.probe);
    link.board.enter('idle');
    this.send({ ready: aReady(fault === 'otherDriver' ? { probeDigest: 'other' } : {}) });
    const { client } = this.collective;
    let samples = 0;
    await followDirectives({
      incarnation,
      link,
      stages: this.state,
      skipped: this.skipped,
      workload: simulatedWorkload(this),
      collective: {
        ...client,
        async exchange(local) {
          const reduced = await client.exchange(local);
          samples = reduced.count;
          return reduced;
        },
      },
      stateCollective: this.#stateCollective.client,
      log: { info: () => undefined, debug: () => undefined },
      ...(world.scenario.skipsUploads && { smallStateBytes: 0 }),
      now: () => this.now(),
      turn: () => this.sleep(0),
      onApplied: (step, { generation }) => {
        world.checks.applied(this, { step, generation: generation.number, samples });
        this.state.appliedStep = step;
      },
    });
  }

  /** Runs an event in this process. It is dropped after exit, and deferred while paused. */
  run(happen: () => void): void {
    if (this.isAlive && !this.#standstill.keeps(happen)) happen();
  }

  /** Like after(), for events of the main loop, which stands still once the process is exiting. */
  unlessClosing(milliseconds: number, happen: () => void): void {
    this.after(milliseconds, () => !this.#isClosing && happen());
  }

  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.unlessClosing(milliseconds, resolve));
  }

  /** Takes a random time in the range, and longer while the process is slow. */
  work(range: Range): Promise<void> {
    return this.sleep(this.world.draw('pace', range) * this.slowness);
  }

  /** Like work(), for a call to the GPU. */
  async compute(range: Range): Promise<void> {
    const [{ board }, fault] = [this.link, this.nextCall];
    this.nextCall = null;
    board.beginDeviceCall();
    if (fault === 'hang') {
      this.#isHung = true;
      await new Promise(() => undefined);
    } else if (fault !== null) {
      board.setCompiling(true);
      await this.sleep(fault);
      board.setCompiling(false);
    }
    await this.work(range);
    board.endDeviceCall();
  }

  #killAsHung(): void {
    if (!this.#isHung) throw new InvariantViolation(`${this.name} is healthy, but was killed as hung`);
    this.kill(true);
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
    this.send({ goodbye: { appliedStep: this.link.board.get('step'), reason } });
    this.#close('exit code 143');
  }

  /** Exits like a real trainer after an error. */
  fail(thrown: unknown): void {
    // The main loop is a promise, so its violation reaches the simulation as an event.
    if (thrown instanceof InvariantViolation) this.world.time.after(0, () => assert.fail(thrown));
    if (this.#isClosing) return;
    const { code, message } = toThawError(thrown);
    this.world.journal.note(this.name, `fails: ${code}: ${message}`);
    this.send({ failure: { code, message } });
    this.#close('exit code 1');
  }

  #close(reason: string): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    this.collective.leave();
    this.#stateCollective.leave();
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
    return [this.collective, this.#stateCollective].flatMap(({ waitingFor }) => waitingFor || []).join(', ');
  }

  #beatLater(): void {
    this.after(heartbeatMilliseconds, () => {
      this.#exiting.beat();
      const { board } = this.link;
      const facts = {
        waitingFor: this.#waitingFor(),
        bucketProblem: null,
        revision: this.newestRevision,
        resourceSeconds: resourceLedger(board).seconds(),
      };
      if (this.#session.connected()) this.send({ heartbeat: heartbeat(board, facts) });
      this.#beatLater();
    });
  }
}
