// The simulated coordinator. It uses the production core, directive delivery and failure detection, in the same loop as
// the real one: decide, persist the state, then run the effects. It can crash and recover from disk.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import { syncPointMessage } from '@thaw/coordinator/core/checkpoints/checkpoints.ts';
import { isLostWithProcess } from '@thaw/coordinator/core/checkpoints/take-over.ts';
import { decide } from '@thaw/coordinator/core/decide.ts';
import { directiveFor } from '@thaw/coordinator/core/membership/directive.ts';
import { welcomeMessage } from '@thaw/coordinator/core/membership/welcome.ts';
import type { CoreEvent, Effect } from '@thaw/coordinator/core/state/events.ts';
import { initialState } from '@thaw/coordinator/core/state/initial-state.ts';
import type { JobState, SeenBadSamples } from '@thaw/coordinator/core/state/state.ts';
import { decodeState, encodeState, sameStored } from '@thaw/coordinator/core/state/stored-form.ts';
import { createDirectives, type Directives } from '@thaw/coordinator/runtime/directives.ts';
import { coreEvent } from '@thaw/coordinator/runtime/incoming.ts';
import { createLiveness, lossEvent } from '@thaw/coordinator/runtime/liveness.ts';
import { sampleRetries } from '@thaw/coordinator/runtime/sample-retries.ts';
import { createSeenSamples } from '@thaw/coordinator/runtime/seen-samples.ts';
import { speedMeter } from '@thaw/coordinator/runtime/speed-meter.ts';
import type { CoordinatorMessage } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import { restartLater } from './faults.ts';
import { Housekeeping } from './housekeeping.ts';
import { ProcessClock } from './process-clock.ts';
import { ProcessPause } from './process-pause.ts';
import { ModelSessions } from './sessions.ts';
import type { World } from './world.ts';

const tickMilliseconds = 250;
const resendMilliseconds = 1000;

export class CoordinatorProcess {
  readonly #world: World;
  readonly clock: ProcessClock;
  readonly #standstill = new ProcessPause();
  #tickedAt = 0;
  /** Counts process starts. Pending work from an earlier process is discarded. */
  #life = 0;
  #inbox: CoreEvent[] = [];
  #isTurning = false;
  #liveness = createLiveness();
  #speeds = speedMeter();
  #seenSamples = createSeenSamples();
  #retries = sampleRetries(this.#seenSamples, undefined);
  #directives: Directives;
  #housekeeping: Housekeeping;
  #snapshotAt = 0;
  #heartbeatStep = 0;
  #writableAt = 0;
  sessions: ModelSessions;
  state: JobState;
  isUp = false;

  constructor(world: World) {
    this.#world = world;
    this.clock = new ProcessClock(world.time, world.clockRate());
    const names = world.chance('names');
    const identity = { uid: '01SIM', runToken: names.hex(16), coordinatorId: names.hex(16), term: 1 };
    this.state = initialState(world.scenario.plan, identity);
    this.sessions = this.#newSessions();
    this.#directives = createDirectives(this.sessions);
    this.#housekeeping = new Housekeeping(world, this);
    world.disk.state = this.state;
  }

  start(opening: CoreEvent = { kind: 'started' }): void {
    this.#life += 1;
    this.isUp = true;
    this.#inbox = [];
    this.#isTurning = false;
    this.#liveness = createLiveness();
    this.#speeds = speedMeter();
    this.#seenSamples = createSeenSamples([...this.state.badSamples.listed], this.state.term);
    this.#retries = sampleRetries(this.#seenSamples, async ({ index }) => !this.#world.policyFaults.isDenied(index));
    this.sessions = this.#newSessions();
    this.#directives = createDirectives(this.sessions, this.#seenSamples.skipped);
    this.#housekeeping = new Housekeeping(this.#world, this);
    this.#snapshotAt = this.clock.monotonic();
    this.#tickedAt = this.#snapshotAt;
    this.#heartbeatStep = 0;
    this.post(opening);
    this.#tickLater(this.#snapshotAt);
  }

  /** Makes storage unavailable for this long. Writes are retried until they succeed. */
  stallWrites(milliseconds: number): void {
    this.#writableAt = this.#world.time.now + milliseconds;
  }

  /** The messages that this process resends to a trainer, even after another has taken over. */
  lastWords(): (incarnation: string) => readonly CoordinatorMessage[] {
    const { state } = this;
    const plan = syncPointMessage(state);
    return (incarnation) => {
      const directive = directiveFor(state, incarnation);
      return [...(directive ? [{ directive }] : []), ...(directive && plan ? [{ plan }] : [])];
    };
  }

  crash(): void {
    this.isUp = false;
    this.#life += 1;
    this.#inbox = [];
    // A paused process's pending work dies with it.
    this.#standstill.wake(() => undefined);
    this.sessions.breakAll();
  }

  /** Starts from the stored state in the next term, with new trainers or, if `takesOver` is set, with the live ones. */
  restart(takesOver: boolean): void {
    const { disk, scenario } = this.#world;
    const stored = decodeState(encodeState(disk.state as JobState));
    const names = this.#world.chance('names');
    const runToken = names.hex(16);
    this.state = { ...stored, term: stored.term + 1, coordinatorId: names.hex(16) };
    if (takesOver && stored.eventSequence > 0) {
      this.#takeOver(stored);
      return;
    }
    if (stored.eventSequence === 0) {
      this.state = { ...this.state, runToken };
      this.start();
      return;
    }
    const found = this.#housekeeping.takeUp(stored);
    this.start({ kind: 'restored', plan: scenario.plan, runToken, isSameProcess: false, ...found });
  }

  #takeOver(stored: JobState): void {
    if (isLostWithProcess(stored)) {
      const plan = { ...stored.plan, replicas: stored.wanted };
      const found = this.#housekeeping.takeUp(stored);
      this.start({ kind: 'restored', plan, runToken: stored.runToken, isSameProcess: false, ...found });
      return;
    }
    this.start({ kind: 'tookOver' });
    for (const { incarnation } of stored.members) this.#liveness.expect(incarnation, this.clock.monotonic());
  }

  get badSamples(): SeenBadSamples {
    return this.#seenSamples.all();
  }

  post(event: CoreEvent): void {
    if (!this.isUp) return;
    this.#run(() => {
      this.#inbox.push(event);
      if (!this.#isTurning) this.after(0, () => this.#turn());
    });
  }

  /** Schedules an action, which is canceled if this process exits first. */
  after(milliseconds: number, happen: () => void): void {
    const life = this.#life;
    this.#world.time.after(this.clock.trueMilliseconds(milliseconds), () => {
      if (life === this.#life) this.#run(happen);
    });
  }

  /** Runs an action in this process, or defers it while the process is paused. */
  #run(happen: () => void): void {
    if (!this.#standstill.keeps(happen)) happen();
  }

  get isStopped(): boolean {
    return this.#standstill.isStopped;
  }

  stop(): void {
    this.#standstill.stop();
  }

  wake(): void {
    this.#standstill.wake((happen) => this.#run(happen));
  }

  #turn(): void {
    if (this.#isTurning || this.#inbox.length === 0) return;
    this.#isTurning = true;
    const now = this.clock.wall();
    const effects: Effect[] = [];
    let { state } = this;
    for (const event of this.#inbox.splice(0)) {
      const before = state;
      const decision = decide(state, event, now);
      state = decision.state;
      effects.push(...decision.effects);
      this.#note(before, state, event);
    }
    this.#store(state, effects);
  }

  #store(state: JobState, effects: readonly Effect[]): void {
    const left = (): void => {
      this.#world.checks.decided(this.state);
      this.#world.launcher.follow();
      for (const effect of effects) this.#perform(effect);
      this.#isTurning = false;
      this.#turn();
    };
    if (sameStored(this.state, state)) {
      this.state = state;
      left();
      return;
    }
    const written = { ...state, write: state.write + 1 };
    const { scenario, disk } = this.#world;
    // A crash may occur after the state is persisted but before any effect runs.
    const stalled = Math.max(0, this.#writableAt - this.#world.time.now);
    this.after(stalled + this.#world.draw('disk', scenario.write), () => {
      disk.state = written;
      this.after(this.#world.draw('disk', scenario.write), () => {
        this.state = written;
        left();
        this.#publish();
      });
    });
  }

  #publish(): void {
    const sequence = this.state.outbox.at(-1)?.sequence;
    if (sequence !== undefined) this.after(1, () => this.post({ kind: 'published', sequence }));
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'welcome':
        this.sessions.send(effect.to, { welcome: welcomeMessage(this.state, effect.to, 'nats://sim') });
        return;
      case 'release':
        this.#liveness.forget(effect.to);
        this.#directives.release(effect.to, { term: this.state.term, ...effect });
        return;
      case 'disconnect':
        this.#liveness.forget(effect.to);
        this.sessions.disconnect(effect.to);
        return;
      case 'refuse':
        this.#liveness.forget(effect.to);
        this.sessions.refuse(effect.to, effect.code, effect.message);
        return;
      case 'direct':
        for (const to of effect.to) this.#directives.send(this.state, to);
        return;
      case 'syncPoint':
        this.#snapshotAt = this.clock.monotonic();
        for (const to of effect.to) this.#directives.sendSyncPoint(this.state, to);
        return;
      case 'assignChunks':
        for (const to of effect.to) this.#directives.sendChunks(this.state, to);
        return;
      case 'findStages':
        this.after(this.#world.draw('disk', this.#world.scenario.write), () =>
          this.post({ kind: 'stagesFound', results: [], badSamples: [] }),
        );
        return;
      case 'storeCheckpoint':
        this.#snapshotAt = this.clock.monotonic();
        this.#housekeeping.perform(effect);
        return;
      case 'takeUp':
      case 'export':
      case 'discard':
      case 'keepStage':
        this.#housekeeping.perform(effect);
        return;
      case 'ended':
        if (this.state.phase === 'Cancelled') restartLater(this.#world, true);
        return;
      case 'superseded':
        return;
      default:
        assertNever(effect, 'effect');
    }
  }

  /** Resends directives and detects failures, but makes no decisions. */
  #tickLater(resentAt: number): void {
    this.after(tickMilliseconds, () => {
      const now = this.clock.monotonic();
      // As in production, the coordinator's own delay does not count toward heartbeat timeouts.
      const late = Math.max(0, now - this.#tickedAt - 2 * tickMilliseconds);
      this.#tickedAt = now;
      for (const loss of this.#liveness.check(now, late)) this.post(lossEvent(loss, true));
      for (const event of this.#retries.tick(this.state, now)) this.post(event);
      const slowdowns = this.#speeds.tick(this.state, now);
      if (slowdowns) this.post({ kind: 'speedsMeasured', slowdowns });
      const isDue = now - resentAt >= resendMilliseconds;
      if (isDue) this.#repeat();
      this.#tickLater(isDue ? now : resentAt);
    });
  }

  #repeat(): void {
    const now = this.clock.monotonic();
    this.#directives.resend(this.state);
    if (this.#heartbeatStep > this.state.reachedStep) this.post({ kind: 'reached', step: this.#heartbeatStep });
    const isTraining = this.state.directive?.work.kind === 'train';
    if (!isTraining || now - this.#snapshotAt < this.state.plan.snapshotSeconds * 1000) return;
    this.#snapshotAt = now;
    this.post({ kind: 'checkpointDue' });
  }

  #newSessions(): ModelSessions {
    return new ModelSessions({
      message: (from, message) => {
        this.#liveness.observe(from, this.clock.monotonic(), message.heartbeat);
        if (message.heartbeat) this.#heartbeatStep = Math.max(this.#heartbeatStep, message.heartbeat.step);
        if (message.heartbeat) this.#speeds.observe(this.state, from, message.heartbeat);
        if (message.ack) this.#directives.acknowledged(from, message.ack.revision);
        const event = coreEvent(from, message, this.#seenSamples.firstSeen, true);
        if (event) this.post(event);
      },
      closed: (from) => this.#liveness.closed(from, this.clock.monotonic()),
      run: (happen) => this.#run(happen),
      sending: (message) => this.#world.checks.leaving(message),
    });
  }

  #note(before: JobState, state: JobState, event: CoreEvent): void {
    const { journal } = this.#world;
    const isQuiet = before === state || event.kind === 'published' || event.kind === 'reached';
    if (!isQuiet) journal.note('coordinator', `${described(event)}: ${state.phase}, ${workOf(state)}`);
  }
}

function workOf({ directive, generation, members }: JobState): string {
  const names = generation?.members.map(({ name }) => name).join(', ') ?? '';
  const there = members.map(({ name, ready }) => (ready ? name : `(${name})`)).join(', ');
  const work = directive ? `${directive.revision} ${directive.work.kind}` : 'nothing';
  return `directive ${work} of generation ${generation?.number ?? 0} [${names}]; present: [${there}]`;
}

function described(event: CoreEvent): string {
  const from = 'from' in event ? ` ${event.from.slice(0, 4)}` : '';
  switch (event.kind) {
    case 'hello':
      return `hello of ${event.hello.name} (${event.hello.incarnation.slice(0, 4)})`;
    case 'report':
      return `report ${event.report.revision} ${event.report.result}${from}`;
    case 'checkpointTaken':
      return `checkpoint after step ${event.taken.step}${from}`;
    case 'failure':
      return `failure${from}: ${event.failure.message}`;
    case 'lost':
    case 'goodbye':
      return `${event.kind}${from}: ${event.reason}`;
    case 'exited':
      return `${event.name} exited`;
    case 'scale':
      return `scale to ${event.replicas}`;
    default:
      return `${event.kind}${from}`;
  }
}
