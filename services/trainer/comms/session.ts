// A trainer's side of the control stream. The protocol is level-triggered: hello, the checks' results, the leave request,
// the latest checkpoint, the finished chunks and the bad samples are resent after every reconnect, because the
// coordinator may not have stored them. A repeated directive gets the existing report. This module makes no decisions
// and owns no thread.

import { type ErrorCode, errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { ChunkAssignment__Output } from '@thaw/proto/gen/thaw/v1/ChunkAssignment.ts';
import type { CoordinatorMessage__Output } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { Refusal__Output } from '@thaw/proto/gen/thaw/v1/Refusal.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';

/** One open stream to the coordinator; session-stream.ts implements it over gRPC. */
export interface SessionStream {
  send(message: TrainerMessage): void;
  end(): void;
}

export interface SessionHandlers {
  welcome(welcome: Welcome__Output): void;
  /** Called whenever a welcome has the result of the job's compilation check. */
  compilation?(choice: CompileChoice): void;
  /** Called with a directive newer than any before. */
  directive(directive: Directive__Output): void;
  /** Called before a directive after which the unavailable samples are read again. */
  samplesRecovered?(): void;
  /** Called with a sync point newer than any before. */
  syncPoint(syncPoint: SyncPoint__Output): void;
  chunks(chunks: ChunkAssignment__Output): void;
  /** Called when the session cannot continue, because the trainer was refused or superseded. */
  fatal(error: ThawError): void;
}

export interface SessionIdentity {
  readonly incarnation: string;
  readonly name: string;
  readonly pid: number;
  readonly isGuest?: boolean;
  readonly node?: string;
}

export interface Session {
  /** Called when a stream opens: sends hello and resends the retained messages. */
  opened(stream: SessionStream): void;
  /** Called when the stream is gone; messages are held until the next one. */
  lost(): void;
  received(message: CoordinatorMessage__Output): void;
  send(message: TrainerMessage): void;
  connected(): boolean;
  /** Whether the coordinator has admitted this trainer. */
  isWelcome(): boolean;
  /** Whether a stream is open and this trainer has reported that it is ready. */
  takesPart(): boolean;
  /** Returns why this trainer is not a member of the active generation, or null if it is. */
  unready(): string | null;
}

/** How many of the latest bad-sample messages are retained. A message often has a single sample. */
const badSamplesMessagesMax = 20_000;
/** Bad samples are resent in few messages, each of which becomes an entry in the job's event log. */
const resentSamplesMax = 500;

export function createSession(identity: SessionIdentity, handlers: SessionHandlers): Session {
  let stream: SessionStream | null = null;
  let highestTerm = 0;
  let newest: Directive__Output | null = null;
  let runToken: string | null = null;
  let compileChecked: TrainerMessage | null = null;
  let ready: TrainerMessage | null = null;
  let report: TrainerMessage | null = null;
  let leaving: TrainerMessage | null = null;
  let newestSyncPoint = 0;
  let checkpoint: TrainerMessage | null = null;
  let extracted: TrainerMessage | null = null;
  let failure: TrainerMessage | null = null;
  let badSamples: TrainerMessage[] = [];

  /** Resending a recovered sample would make all trainers skip it again. */
  const samplesRecovered = (): void => {
    badSamples = badSamples.map((message) => ({
      badSamples: { samples: (message.badSamples?.samples ?? []).filter(({ index }) => index === undefined) },
    }));
    handlers.samplesRecovered?.();
  };

  const receivedDirective = (directive: Directive__Output): void => {
    if (directive.term < highestTerm) return;
    highestTerm = directive.term;
    stream?.send({ ack: { term: directive.term, revision: directive.revision } });
    if (directive.revision > (newest?.revision ?? 0)) {
      if ((directive.skipped?.recovery ?? '') !== (newest?.skipped?.recovery ?? '')) samplesRecovered();
      newest = directive;
      handlers.directive(directive);
    } else if (report?.report?.revision === directive.revision) {
      report = { report: { ...report.report, term: directive.term } };
      stream?.send(report);
    }
  };

  const receivedWelcome = (welcome: Welcome__Output): void => {
    if (runToken === null) handlers.welcome(welcome);
    if (welcome.compilation) handlers.compilation?.(welcome.compilation as CompileChoice);
    runToken ??= welcome.runToken;
    if (runToken === welcome.runToken) return;
    const found = `the coordinator has run token ${welcome.runToken}, but this trainer has ${runToken}`;
    handlers.fatal(new ThawError('TermSuperseded', `${found}: the job was resumed in a new run; restart the trainer`));
  };

  const receivedSyncPoint = (syncPoint: SyncPoint__Output): void => {
    if (syncPoint.term < highestTerm || syncPoint.number <= newestSyncPoint) return;
    newestSyncPoint = syncPoint.number;
    handlers.syncPoint(syncPoint);
  };

  return {
    opened(opened) {
      stream = opened;
      stream.send({ hello: { protocolVersion, ...identity, highestTerm, jobDigest: '' } });
      if (compileChecked) stream.send(compileChecked);
      if (ready) stream.send(ready);
      if (checkpoint) stream.send(checkpoint);
      if (leaving) stream.send(leaving);
      const samples = badSamples.flatMap((message) => message.badSamples?.samples ?? []);
      while (samples.length > 0) stream.send({ badSamples: { samples: samples.splice(0, resentSamplesMax) } });
      if (extracted) stream.send(extracted);
      if (failure) stream.send(failure);
    },
    lost() {
      stream = null;
    },
    received(message) {
      if (message.welcome) {
        highestTerm = Math.max(highestTerm, message.welcome.term);
        receivedWelcome(message.welcome);
      } else if (message.refusal) {
        handlers.fatal(refusalError(message.refusal));
      } else if (message.directive) {
        receivedDirective(message.directive);
      } else if (message.syncPoint) {
        receivedSyncPoint(message.syncPoint);
      } else if (message.chunks && message.chunks.term >= highestTerm) {
        handlers.chunks(message.chunks);
      }
    },
    send(message) {
      if (message.compileChecked) compileChecked = message;
      if (message.ready) ready = message;
      if (message.report) report = message;
      if (message.leaving) leaving = message;
      if (message.checkpointTaken) checkpoint = message;
      if (message.extracted) extracted = { extracted: { ...message.extracted, features: null } };
      if (message.failure) failure = message;
      if (message.badSamples && badSamples.push(message) > badSamplesMessagesMax) badSamples.shift();
      stream?.send(message);
    },
    connected: () => stream !== null,
    isWelcome: () => runToken !== null,
    takesPart: () => stream !== null && ready !== null,
    unready: () =>
      unready({
        incarnation: identity.incarnation,
        isWelcome: runToken !== null,
        isReady: ready !== null,
        directive: newest,
      }),
  };
}

/** Converts a refusal to an error with the coordinator's code. An unknown code is included in the message instead. */
function refusalError({ code, message }: Refusal__Output): ThawError {
  const refused = 'the coordinator refused this trainer';
  if (Object.hasOwn(errorCatalogue, code)) return new ThawError(code as ErrorCode, `${refused}: ${message}`);
  return new ThawError('ProtocolViolation', `${refused}: ${code}: ${message}`);
}

interface ReadinessState {
  readonly incarnation: string;
  /** Whether the coordinator has admitted the trainer. */
  readonly isWelcome: boolean;
  /** Whether the trainer has reported that it loaded the job and ran the determinism check. */
  readonly isReady: boolean;
  /** The newest directive; null before the first one. */
  readonly directive: Directive__Output | null;
}

/**
 * Returns why the trainer is not a member of the active generation, or null if it is. This decides /ready, so a rolling
 * update or an eviction waits until the new trainer is a member.
 */
function unready({ incarnation, isWelcome, isReady, directive }: ReadinessState): string | null {
  if (!isWelcome) return 'waiting to be admitted by the coordinator';
  if (!isReady) return 'loading the job and running the determinism check';
  if (!directive) return 'waiting to join the trainer group';
  if (directive.finish) {
    const { outcome, reason } = directive.finish;
    return outcome === 'Released' ? `released: ${reason}` : `the job has ended: ${outcome}: ${reason}`;
  }
  // An idle trainer is healthy, and must not block a rolling update.
  if (directive.wait) return null;
  if (directive.prepare) return 'preparing to join the trainer group';
  const isMember = directive.generation?.members.some((member) => member.incarnation === incarnation);
  return isMember ? null : 'waiting to join the trainer group';
}
