// The compute thread's handle on the comms thread: directives come in, reports and blobs go out. All waits are
// asynchronous, so decoding continues during them.

import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { startThread } from '@thaw/common/system/start-thread.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { downloadRequester, type RequestDownloads } from '../data/lease-channel.ts';
import { createInbox, type Inbox, Superseded } from './inbox.ts';
import {
  type CommsOptions,
  type CommsRequests,
  type FromComms,
  type Observation,
  type ToComms,
  transferListOf,
} from './messages.ts';
import type { PresignRequest } from './presigned-samples.ts';
import { newBoardBuffer, type ProgressBoard, progressBoard } from './progress-board.ts';

export interface CommsLink
  extends Omit<CommsRequests, `${keyof PackStore}Features`>,
    Pick<Inbox, 'chunks' | 'nextChunks'> {
  readonly board: ProgressBoard;
  readonly metrics: MetricsEndpoint;
  /** Resolves when the coordinator has accepted this trainer. */
  welcome(): Promise<Welcome__Output>;
  /** Resolves once the coordinator has recorded a trainer's compilation check. */
  compilation(): Promise<CompileChoice>;
  /**
   * Returns the newest unconsumed directive. Older ones are skipped, because each describes the whole desired state.
   */
  nextDirective(): Promise<Directive__Output>;
  /** The newest sync point received; null before the first one. */
  syncPoint(): SyncPoint__Output | null;
  /**
   * Throws Superseded when a directive newer than `revision` has arrived, or the fatal error. The check costs one
   * atomic read.
   */
  check(revision: number): void;
  /** Reports an error from background work. It becomes the fatal error, unless one is already set. */
  fail(error: ThawError): void;
  /** Settles as `work` does, unless a newer directive or a fatal error comes first. */
  interruptible<T>(work: Promise<T>): Promise<T>;
  send(message: TrainerMessage): void;
  readonly requestDownloads: RequestDownloads;
  /** Requests the URLs of samples long before their downloads. */
  presign(request: PresignRequest): void;
  /** Applies the job's `bucket.retrySeconds`. */
  retryBucketFor(seconds: number): void;
  /** Records finished work in the Prometheus metrics. */
  observe(observation: Observation): void;
  /** The job's shared feature store, through the coordinator. */
  readonly features: PackStore;
  /** Starts `count` collectives in the comms thread, and returns their message ports. */
  startCollectives(count: number, welcome: Welcome__Output): readonly MessagePort[];
  close(): Promise<void>;
}

/** Where this process serves /metrics: its port, and host:port for programs on the same machine. */
export interface MetricsEndpoint {
  readonly metricsPort: number;
  readonly metricsAddress: string;
}

/** Gives a comms thread its options, once, and resolves when it serves metrics. */
export type StartComms = (options: Omit<CommsOptions, 'board' | 'fence'>) => Promise<CommsLink>;

/** Starts the comms thread, which loads its code immediately, even before its options are known. */
export function commsThread(): StartComms {
  const hasOptions = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const worker = startThread(programFile('comms'), { workerData: hasOptions });
  const inbox = createInbox();
  const started = new Promise<MetricsEndpoint>((resolve, reject) => {
    worker.on('message', (message: FromComms) => {
      if (message.kind === 'started') {
        const { metricsPort, metricsAddress } = message;
        resolve({ metricsPort, metricsAddress });
      }
      if (message.kind === 'fatal') reject(new ThawError(errorCodeOf(message.code), message.message));
      inbox.receive(message);
    });
    const ended = (how: string, cause?: unknown): void => {
      const error = new ThawError('Internal', `the comms thread ${how}`, { cause });
      inbox.ended(error);
      reject(error);
    };
    worker.once('error', (cause) => ended(`failed: ${cause}`, cause));
    worker.once('exit', (code) => ended(`ended with exit code ${code}`));
  });
  started.catch(() => undefined); // the function returned below surfaces the error
  return async (options) => {
    const board = newBoardBuffer();
    const fence = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT);
    worker.postMessage({ ...options, board, fence } satisfies CommsOptions);
    Atomics.store(hasOptions, 0, 1);
    Atomics.notify(hasOptions, 0);
    const metrics = await started;
    return linkOver(worker, inbox, { board: progressBoard(board), fence: new Int32Array(fence), metrics });
  };
}

interface Shared {
  readonly board: ProgressBoard;
  /** One element: the newest directive's revision, written by the comms thread. */
  readonly fence: Int32Array;
  readonly metrics: MetricsEndpoint;
}

function linkOver(worker: Worker, inbox: Inbox, shared: Shared): CommsLink {
  const post = (message: ToComms, transfer: (ArrayBuffer | MessagePort)[] = []) =>
    worker.postMessage(message, transfer);
  const request = <Name extends keyof CommsRequests>(name: Name): CommsRequests[Name] => {
    const call = (...args: unknown[]) =>
      inbox.request((id) => post({ kind: 'request', id, name, given: args }, transferListOf(args)));
    return call as CommsRequests[Name];
  };
  return {
    board: shared.board,
    metrics: shared.metrics,
    welcome: () => inbox.welcome(),
    compilation: inbox.compilation,
    nextDirective: () => inbox.nextDirective(),
    syncPoint: () => inbox.syncPoint(),
    chunks: inbox.chunks,
    nextChunks: inbox.nextChunks,
    check(revision) {
      inbox.check();
      if (Atomics.load(shared.fence, 0) > revision) throw new Superseded();
    },
    fail: (error) => inbox.fail(error),
    interruptible: (work) => inbox.interruptible(work),
    send: (message) => post({ kind: 'send', message }),
    retryBucketFor: (seconds) => post({ kind: 'retryBucketFor', seconds }),
    observe: (observation) => post({ kind: 'observe', observation }),
    requestLeave: request('requestLeave'),
    fetch: request('fetch'),
    fetchFile: request('fetchFile'),
    openDownloads: request('openDownloads'),
    presign: (wanted) => post({ kind: 'presign', request: wanted }),
    requestDownloads: downloadRequester((wanted) =>
      post(
        { kind: 'download', request: wanted },
        wanted.groups.map(({ port }) => port),
      ),
    ),
    store: request('store'),
    keep: request('keep'),
    features: {
      list: request('listFeatures'),
      read: request('readFeatures'),
      write: (level, { name, bytes }) => request('writeFeatures')(level, name, bytes),
      reserve: request('reserveFeatures'),
    },
    startCollectives(count, welcome) {
      const channels = Array.from({ length: count }, () => new MessageChannel());
      const ports = channels.map(({ port2 }) => port2);
      post({ kind: 'startCollectives', ports, welcome }, ports);
      return channels.map(({ port1 }) => port1);
    },
    async close() {
      post({ kind: 'close' });
      await inbox.closed();
      await worker.terminate();
    },
  };
}
