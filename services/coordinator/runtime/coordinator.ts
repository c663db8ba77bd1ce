// The event loop around the core: drain the inbox, decide, store the state, then run the effects. The outbox publisher
// and one timer (renewal, resending, liveness) run alongside it. Only the core makes decisions.

import { setTimeout as delay } from 'node:timers/promises';
import { assertNever, invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { newEvents } from '@thaw/results/job-event.ts';
import { decide } from '../core/decide.ts';
import { replanned } from '../core/extraction/replan.ts';
import { scaleProblem } from '../core/membership/members.ts';
import { welcomeMessage } from '../core/membership/welcome.ts';
import { resumeProblem, suspendProblem } from '../core/pauses/suspending.ts';
import type { MetricsBySplit } from '../core/progress/status.ts';
import { firstSkippedStep } from '../core/stages/bad-samples.ts';
import { nextEpochsKey } from '../core/stages/longer-stage.ts';
import { nextKey } from '../core/stages/stage-reuse.ts';
import { outboxEventsMax } from '../core/state/event-log.ts';
import type { CoreEvent, Effect } from '../core/state/events.ts';
import { referenced } from '../core/state/references.ts';
import type { Checkpoint, SeenBadSamples, StageResult } from '../core/state/state.ts';
import { hasUnsavedSteps, isTerminal, type JobState } from '../core/state/state.ts';
import { sameStored } from '../core/state/stored-form.ts';
import { createDepartures, type Departure, type Departures } from './departures.ts';
import { createDirectives } from './directives.ts';
import { fallbackTimer } from './fallback-timer.ts';
import { createInbox } from './inbox.ts';
import { coreEvent } from './incoming.ts';
import { jobMonitor } from './job-monitor.ts';
import { createLiveness, lossEvent } from './liveness.ts';
import type { CoordinatorPorts } from './ports.ts';
import { createPublisher, type Publisher, type PublisherHandlers } from './publisher.ts';
import { sampleRetries } from './sample-retries.ts';
import { createSeenSamples } from './seen-samples.ts';

/** The event with which the loop starts. */
export type FirstEvent = Extract<CoreEvent, { readonly kind: 'started' | 'restored' | 'tookOver' }>;

/** Data inherited from an earlier coordinator process of this job. */
export interface Inherited {
  readonly badSamples: SeenBadSamples;
  /** The last lines of the event log, for watchers. */
  readonly lines: readonly string[];
}

const nothingInherited: Inherited = { badSamples: [], lines: [] };

const tickMilliseconds = 250;
const renewMilliseconds = 1000;
const resendMilliseconds = 1000;
/** How long trainers get to take their last directive and leave. */
const drainMilliseconds = 1500;
const drainPollMilliseconds = 20;
const turnPollMilliseconds = 10;

export class Coordinator {
  readonly #ports: CoordinatorPorts;
  readonly #inbox = createInbox();
  readonly #liveness = createLiveness();
  readonly #seenSamples;
  readonly #monitor;
  readonly #directives;
  readonly #publisher: Publisher;
  readonly #departures: Departures;
  #state: JobState;
  #storedAt: number;
  /** When the last checkpoint was asked for, or training started. */
  #checkpointAt: number;
  /** When the last checkpoint was stored, or the last time at which no step was unsaved. */
  #savedAt: number;
  /** Whether the core has ended the job. `#ended` follows once publishing, export and cleanup are done. */
  #over = false;
  #ended = false;
  /** Why this process exits and leaves the job to another one. */
  #exitReason: ThawError | null = null;
  /** True if the state cannot be stored because the broker is gone. Trainers are still directed to finish. */
  #unstorable = false;
  /** The export that is in progress or done; null when there was none. */
  #exporting: Promise<void> | null = null;
  /** Serializes work on stored states, so that a stage is cached before its states can be deleted. */
  #housekeeping: Promise<void> = Promise.resolve();
  stateWrites = 0;
  stateWriteSeconds = 0;
  checkpointsStored = 0;

  /** `taken` is the job state that this process claimed from the state store. */
  constructor(
    taken: JobState,
    ports: CoordinatorPorts,
    firstEvent: FirstEvent = { kind: 'started' },
    before: Inherited = nothingInherited,
  ) {
    this.#ports = ports;
    this.#state = taken;
    this.#seenSamples = createSeenSamples(before.badSamples, taken.term);
    this.#storedAt = ports.clock.monotonic();
    this.#checkpointAt = this.#storedAt;
    this.#savedAt = this.#storedAt;
    this.#monitor = jobMonitor(taken, ports);
    this.#directives = createDirectives(ports.sessions, this.#seenSamples.skipped);
    const handlers: PublisherHandlers = {
      published: ({ sequence, entry }) => {
        ports.log.info(entry, entry.kind);
        this.#departures.observe(entry);
        this.post({ kind: 'published', sequence });
      },
      failed: ({ code, message }) => this.post({ kind: 'broken', code, message }),
    };
    this.#departures = createDepartures(newEvents(before.lines, 0).map(({ event }) => event));
    this.#publisher = createPublisher(ports.stream, handlers, before.lines, ports.isReplaced);
    if (firstEvent.kind === 'tookOver') {
      for (const { incarnation } of taken.members) this.#liveness.expect(incarnation, this.#storedAt);
    }
    // Posted immediately, so that it precedes any event or signal that arrives while the servers start.
    this.post(firstEvent);
  }

  /** Resolves when the job has ended and the trainers are notified. Throws if another process continues the job. */
  async run(): Promise<JobState> {
    const timer = this.#startTimer();
    try {
      while (!this.#over && !this.#exitReason) {
        await this.#inbox.filled();
        await this.#turn(this.#inbox.drain());
      }
    } finally {
      clearInterval(timer);
    }
    if (this.#exitReason) throw this.#exitReason;
    await this.#publisher.idle();
    await this.#exporting;
    await this.#housekeeping;
    if (this.#state.phase !== 'Succeeded') await this.#withdraw();
    this.#ended = true;
    await this.#drainSessions();
    return this.#state;
  }

  post(event: CoreEvent): void {
    this.#inbox.post(event);
  }

  message(from: string, message: TrainerMessage__Output): void {
    this.#liveness.observe(from, this.#ports.clock.monotonic(), message.heartbeat);
    this.#monitor.observe(this.#state, from, message);
    if (message.ack) this.#directives.acknowledged(from, message.ack.revision);
    const firstSeen = (samples: SeenBadSamples) => this.#seenSamples.firstSeen(samples, firstSkippedStep(this.#state));
    const event = coreEvent(from, message, firstSeen, this.#ports.isReplaced);
    if (event) this.post(event);
  }

  /** Shuts down gracefully, with a checkpoint if there is unsaved progress. */
  stop(reason: string): void {
    this.post({ kind: 'stop', reason });
  }

  /** Sets the number of trainers. Returns an error message if the number is invalid, or null. */
  scale(replicas: number): string | null {
    const problem = scaleProblem(this.#state, replicas);
    if (problem === null) this.post({ kind: 'scale', replicas });
    return problem;
  }

  /** Suspends the job and releases its trainers until `resume`. Returns the reason if that is not possible, or null. */
  suspend(reason: string): string | null {
    const problem = suspendProblem(this.#state);
    if (problem === null) this.post({ kind: 'suspend', reason });
    return problem;
  }

  resume(): string | null {
    const problem = resumeProblem(this.#state);
    if (problem === null) this.post({ kind: 'resume' });
    return problem;
  }

  closed(from: string): void {
    this.#liveness.closed(from, this.#ports.clock.monotonic());
  }

  get state(): JobState {
    return this.#state;
  }

  get inboxDepth(): number {
    return this.#inbox.depth;
  }

  get directivesResent(): number {
    return this.#directives.resent;
  }

  /** Why this process is unhealthy, or null if it is healthy. */
  get unhealthy(): string | null {
    const { phase, reason } = this.#state;
    if (isTerminal(this.#state)) return `the job has ended: ${phase}: ${reason}`;
    return this.#unstorable ? "the job's state cannot be stored" : null;
  }

  /** Whether the job is over and its last event is among `eventLines`. */
  get ended(): boolean {
    return this.#ended;
  }

  status(): JobStatus__Output {
    return this.#monitor.status(this.#state);
  }

  /** The last heartbeat of a trainer; null before its first one. */
  heartbeat(incarnation: string): Heartbeat__Output | null {
    return this.#monitor.heartbeat(incarnation);
  }

  /** The latest training and evaluation metrics, by split and name. */
  metrics(): MetricsBySplit {
    return this.#monitor.metrics(this.#state);
  }

  get departures(): readonly Departure[] {
    return this.#departures.all();
  }

  /** For how many seconds the job has had steps that no checkpoint includes. */
  get checkpointAgeSeconds(): number {
    return hasUnsavedSteps(this.#state) ? (this.#ports.clock.monotonic() - this.#savedAt) / 1000 : 0;
  }

  eventLines(from: number): ReturnType<Publisher['lines']> {
    return this.#publisher.lines(from);
  }

  async #turn(events: readonly CoreEvent[]): Promise<void> {
    const broken = events.find((event) => event.kind === 'broken' && event.code === 'BrokerLost');
    if (this.#ports.isReplaced && broken?.kind === 'broken') {
      this.#exitReason = new ThawError('BrokerLost', broken.message);
      return;
    }
    try {
      const { state, effects } = this.#decide(events);
      await this.#store(state);
      for (const effect of effects) this.#perform(effect);
      if (this.#unstorable) this.#publisher.streamGone();
      this.#publisher.offer(this.#state.outbox);
    } catch (thrown) {
      this.#failedTurn(toThawError(thrown));
    }
  }

  #decide(events: readonly CoreEvent[]): { readonly state: JobState; readonly effects: readonly Effect[] } {
    const now = this.#ports.clock.wall();
    const effects: Effect[] = [];
    let state = this.#state;
    for (const event of [...events, ...this.#lostClassEvents(events)]) {
      const decision = decide(state, event, now);
      state = replanned(decision.state, now, this.#ports.replan);
      effects.push(...decision.effects);
      this.#unstorable ||= event.kind === 'broken' && event.code === 'BrokerLost';
    }
    invariant(state.outbox.length <= outboxEventsMax, `${state.outbox.length} events are waiting to be published`);
    return { state, effects };
  }

  /** The objects that a resumed job inherits as unavailable may have been restored, so they get time to recover. */
  #lostClassEvents(events: readonly CoreEvent[]): CoreEvent[] {
    const mayHaveLost = ({ kind }: CoreEvent): boolean =>
      kind === 'badSamples' ||
      kind === 'badSamplesChanged' ||
      ((kind === 'restored' || kind === 'stagesFound') && this.#seenSamples.unavailable().length === 0);
    const message = events.some(mayHaveLost) && this.#ports.lostClass?.(this.#seenSamples.all());
    return message ? [{ kind: 'broken', code: 'TooManyBadSamples', message }] : [];
  }

  async #store(state: JobState): Promise<void> {
    const { clock, store } = this.#ports;
    const started = clock.monotonic();
    const due = started - this.#storedAt >= renewMilliseconds;
    const changed = !sameStored(this.#state, state);
    if (this.#unstorable || !(changed || due)) {
      this.#state = state;
      return;
    }
    const numbered = { ...state, write: state.write + 1, ...this.#monitor.measured(this.#state, state) };
    await store.save(numbered);
    this.#state = numbered;
    this.#storedAt = clock.monotonic();
    this.stateWrites += 1;
    this.stateWriteSeconds += (this.#storedAt - started) / 1000;
  }

  /** Drops a decision that could not be stored. The job ends with the reason, or another coordinator continues it. */
  #failedTurn(error: ThawError): void {
    this.#ports.log.error({ code: error.code, err: error }, error.message);
    if (error.code === 'TermSuperseded' || (this.#ports.isReplaced && error.code === 'BrokerLost')) {
      this.#exitReason = error;
      return;
    }
    if (this.#unstorable) throw error;
    this.#unstorable = true;
    this.post({ kind: 'broken', code: error.code, message: error.message });
  }

  #perform(effect: Effect): void {
    const { sessions, natsUrl } = this.#ports;
    switch (effect.kind) {
      case 'welcome':
        sessions.send(effect.to, { welcome: welcomeMessage(this.#state, effect.to, natsUrl) });
        return;
      case 'release':
        this.#liveness.forget(effect.to);
        this.#directives.release(effect.to, { term: this.#state.term, ...effect });
        return;
      case 'disconnect':
        this.#liveness.forget(effect.to);
        sessions.disconnect(effect.to);
        return;
      case 'takeUp':
        void this.#reloadCheckpoint();
        return;
      case 'refuse':
        this.#liveness.forget(effect.to);
        sessions.refuse(effect.to, effect.code, effect.message);
        return;
      case 'direct':
        for (const to of effect.to) this.#directives.send(this.#state, to);
        return;
      case 'syncPoint':
        for (const to of effect.to) this.#directives.sendSyncPoint(this.#state, to);
        return;
      case 'assignChunks':
        for (const to of effect.to) this.#directives.sendChunks(this.#state, to);
        return;
      case 'storeCheckpoint':
        void this.#storeCheckpoint(effect.checkpoint);
        return;
      case 'export':
        // If the same turn has also ended the job, nothing is written any more.
        if (!isTerminal(this.#state)) this.#exporting = this.#export();
        return;
      case 'discard':
        // The stored state may still refer to the blob, which the job would then be resumed from.
        if (!this.#unstorable) this.#discard(effect.digest);
        return;
      case 'findStages':
        void this.#findStages();
        return;
      case 'keepStage':
        this.#cacheStage(effect.result);
        return;
      case 'superseded':
        this.#exitReason = new ThawError(
          'TermSuperseded',
          `a trainer has seen term ${effect.term}; this coordinator has term ${this.#state.term}`,
        );
        return;
      case 'ended':
        this.#over = true;
        return;
      default:
        assertNever(effect, 'effect');
    }
  }

  /** Reloads the newest checkpoint because no trainer holds the state. */
  async #reloadCheckpoint(): Promise<void> {
    try {
      // A checkpoint counts once the core knows that its file is stored. Until then it would be deleted as a leftover.
      while (this.#state.pending.writing.length > 0 && !this.#over) await delay(turnPollMilliseconds);
      await this.#housekeeping;
      const { plan, runToken } = this.#state;
      const taken = await this.#ports.loadCheckpoint(this.#state);
      const badSamples = this.#seenSamples.all();
      this.post({ kind: 'restored', plan, runToken, isSameProcess: true, ...taken, badSamples });
    } catch (thrown) {
      const { code, message } = toThawError(thrown);
      this.post({ kind: 'broken', code, message });
    }
  }

  async #findStages(): Promise<void> {
    const { plan, engine } = this.#state;
    const found = await this.#ports.stages.find({
      next: (results) => nextKey({ plan, engine }, results),
      nextEpochs: (results) => nextEpochsKey({ plan, engine }, results),
    });
    const { badSamples: _badSamples, ...stages } = found;
    this.post({ kind: 'stagesFound', ...stages, badSamples: this.#seenSamples.firstSeen(found.badSamples) });
  }

  #cacheStage(result: StageResult): void {
    // The stage's key names the whole dataset, which another job may be able to read.
    if (this.#seenSamples.skipped()) return;
    const badSamples = this.#seenSamples.all();
    this.#housekeeping = this.#housekeeping.then(() => this.#ports.stages.keep(result, badSamples));
  }

  async #storeCheckpoint(checkpoint: Checkpoint): Promise<void> {
    this.#checkpointAt = this.#ports.clock.monotonic();
    try {
      const digest = await this.#ports.checkpoints.keep(checkpoint, this.#seenSamples.all());
      this.checkpointsStored += 1;
      this.#savedAt = this.#ports.clock.monotonic();
      this.post({ kind: 'checkpointStored', digest, checkpoint });
    } catch (thrown) {
      const { code, message } = toThawError(thrown);
      this.post({ kind: 'broken', code, message });
    }
  }

  #discard(digest: string): void {
    const { log } = this.#ports;
    const remove = this.#ports.discard(digest);
    this.#housekeeping = this.#housekeeping
      .then(() => (referenced(this.#state).has(digest) ? undefined : remove()))
      .catch((error: unknown) => log.warn({ err: error }, 'could not delete an old training state'));
  }

  async #export(): Promise<void> {
    try {
      const lost = this.#ports.lostClass?.(this.#seenSamples.all());
      if (lost) throw new ThawError('TooManyBadSamples', lost);
      this.post({ kind: 'exported', ...(await this.#ports.exporter.export(this.#state, this.#seenSamples.all())) });
    } catch (thrown) {
      const error = toThawError(thrown);
      this.#ports.log.error({ code: error.code, err: error }, error.message);
      this.post({ kind: 'broken', code: error.code, message: error.message });
    }
  }

  /** Removes the export of a job that did not succeed, because a report would imply success. */
  async #withdraw(): Promise<void> {
    if (!this.#exporting) return;
    const { withdraw, log } = this.#ports;
    await withdraw().catch((error: unknown) =>
      log.error({ err: error }, 'could not remove the export of an unsuccessful job'),
    );
  }

  /** Starts the timer, which only posts events and resends messages. Earlier events are processed first. */
  #startTimer(): NodeJS.Timeout {
    const { clock } = this.#ports;
    let tickedAt = clock.monotonic();
    let resentAt = tickedAt;
    const retries = sampleRetries(this.#seenSamples, this.#ports.isReadable);
    const timeFallback = fallbackTimer();
    return setInterval(() => {
      const now = clock.monotonic();
      const late = Math.max(0, now - tickedAt - 2 * tickMilliseconds);
      tickedAt = now;
      for (const loss of this.#liveness.check(now, late)) this.post(lossEvent(loss, this.#ports.isReplaced));
      if (now - resentAt >= resendMilliseconds) {
        resentAt = now;
        this.#directives.resend(this.#state);
      }
      for (const event of [...this.#monitor.tick(this.#state), ...retries.tick(this.#state, now)]) this.post(event);
      for (const event of timeFallback(this.#state, now)) this.post(event);
      if (!hasUnsavedSteps(this.#state)) this.#savedAt = now;
      if (now - this.#storedAt >= renewMilliseconds) this.#renew();
      if (now - this.#checkpointAt >= this.#state.plan.snapshotSeconds * 1000) this.#checkpointDue(now);
    }, tickMilliseconds);
  }

  /** Triggers a state write every second, including the latest step in any heartbeat. */
  #renew(): void {
    const step = this.#monitor.reachedStep(this.#state);
    if (step > this.#state.reachedStep) this.post({ kind: 'reached', step });
    else this.#inbox.wake();
  }

  #checkpointDue(now: number): void {
    if (this.#state.directive?.work.kind !== 'train') return;
    this.#checkpointAt = now;
    this.post({ kind: 'checkpointDue' });
  }

  /** Waits briefly for the trainers to disconnect, then closes the remaining sessions. */
  async #drainSessions(): Promise<void> {
    const { clock, sessions } = this.#ports;
    const until = clock.monotonic() + drainMilliseconds;
    while (sessions.open() > 0 && clock.monotonic() < until) await delay(drainPollMilliseconds);
    sessions.closeAll();
  }
}
