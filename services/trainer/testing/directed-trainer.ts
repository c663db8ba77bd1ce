// Runs a real trainer in the test process, with the test sending directives instead of a coordinator. There is no comms
// thread: blobs are read directly from the store, and the collectives are served in this thread.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { fileNameOf } from '@thaw/common/data/digest.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { storeArtifacts } from '@thaw/coordinator/store-artifacts.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { Extracted__Output } from '@thaw/proto/gen/thaw/v1/Extracted.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import type { ToServer } from '@thaw/training/collective/messages.ts';
import { startCollectiveServer } from '@thaw/training/collective/server.ts';
import { serveSingleMember } from '@thaw/training/collective/single-member.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { createInbox, type Inbox, Superseded } from '@thaw/training/link/inbox.ts';
import type { Observation } from '@thaw/training/link/messages.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { openTrainer, type TrainerOptions } from '../open-trainer.ts';
import { followDirectives } from '../trainer.ts';

export interface ServedJob {
  readonly welcome: Welcome__Output;
  readonly blobs: Pick<CommsLink, 'fetch' | 'fetchFile' | 'store' | 'keep'>;
  /** Waits for the states that are being stored. A canceled trainer does not wait for them. */
  settled(): Promise<unknown>;
}

/** Stores the job artifacts that trainers download in `folder`. */
export async function servedJob(prepared: PreparedJob, folder: string): Promise<ServedJob> {
  const store = diskBlobStore(folder);
  const { artifacts } = await storeArtifacts(prepared, { blobs: store });
  const { job, graph, manifest, weights, previousGraph = '', dataRoot } = artifacts;
  const writes: Promise<string>[] = [];
  return {
    settled: () => Promise.allSettled(writes),
    welcome: {
      uid: '01TEST',
      name: 'tiny',
      term: 1,
      runToken: 'ab'.repeat(8),
      natsUrl: '',
      dataRoot,
      stageGpuBytes: [],
      checkDigests: [],
      sharedFolder: '',
      jobDigest: job,
      graphDigest: graph,
      manifestDigest: manifest,
      previousGraphDigest: previousGraph,
      weightsDigests: [...weights],
    },
    blobs: {
      fetch: (digest) => store.read(digest),
      fetchFile: async (digest) => path.join(folder, fileNameOf(digest)),
      async store(bytes) {
        const write = store.put(bytes);
        writes.push(write);
        return { digest: await write, bytes: bytes.length };
      },
      keep: store.keep,
    },
  };
}

/** The member with this index in the generations of tests. */
export function memberAt(index: number) {
  return { incarnation: String(index + 1).padStart(16, '0'), name: `trainer-${index}` };
}

interface Directing extends Partial<TrainerOptions> {
  /** This trainer's member index; 0 by default. */
  readonly member?: number;
}

/** Starts a trainer, which is finished with the test. It trains alone unless the welcome names a broker. */
export async function directedTrainer(context: TestContext, served: ServedJob, options: Directing = {}) {
  const rank = memberAt(options.member ?? 0);
  const inbox = createInbox();
  const [sent, observed, reports] = [[] as TrainerMessage[], [] as Observation[], new EventEmitter()];
  let [revision, isEnded] = [0, false];
  let generation = { number: 1, members: [rank], shardOwners: [0, 0], firstStep: 1 };
  const direct = (work: Partial<Directive__Output>): void => {
    // A generation never repeats a step, so a restore starts a new one.
    const { restoreDigest, firstStep = 1 } = work.train ?? {};
    if (restoreDigest) generation = { ...generation, number: generation.number + 1, firstStep };
    const directive = { term: 1, revision: ++revision, generation, rankedBlocks: [], ...work } as Directive__Output;
    inbox.receive({ kind: 'directive', directive });
  };
  context.after(async () => {
    if (!isEnded) direct({ finish: { outcome: 'Cancelled', reason: '' } });
    await ended.catch(() => undefined);
    await served.settled();
  });
  const link = linkTo(served, inbox, await collectivePorts(context, served.welcome, rank), {
    check(ofWork) {
      if (revision > ofWork) throw new Superseded();
    },
    send(message) {
      sent.push(message);
      if (message.extracted) reports.emit('extracted', message.extracted);
      if (message.report && !message.report.stateReceived) reports.emit(`${message.report.revision}`, message.report);
    },
    observe: (observation) => void observed.push(observation),
  });
  const log = { debug() {}, info() {}, warn() {} } as unknown as Logger;
  const cacheDirectory = options.cacheDirectory ?? (await temporaryFolder(context));
  const usual = { featureBytes: 1e8, diskBytes: 1e8, cacheDirectory, dataFolder: null, flipBitAfter: null, log };
  const ended = openTrainer(link, { ...usual, hasCoordinatorCache: true, ...rank, ...options })
    .then(followDirectives)
    .finally(() => {
      isEnded = true;
    });
  return {
    sent,
    observed,
    ended,
    direct,
    board: link.board,
    /** Sends a directive and resolves with its report. */
    async ask(work: Partial<Directive__Output>): Promise<Report__Output> {
      direct(work);
      const reported = once(reports, `${revision}`);
      return (await Promise.race([reported, ended.then(() => reported)]))[0];
    },
    /** Assigns chunks of the current pass, and resolves with the trainer's next report on the pass. */
    async extract(...chunks: number[]): Promise<Extracted__Output> {
      inbox.receive({ kind: 'chunks', chunks: { term: 1, revision, chunks, laterChunks: 0 } });
      const reported = once(reports, 'extracted');
      return (await Promise.race([reported, ended.then(() => reported)]))[0];
    },
    /** Plans a halt after the first step of the next directive. */
    requestHalt(nextShards: number[]): void {
      const halt = { revision: revision + 1, nextShards };
      inbox.receive({ kind: 'syncPoint', syncPoint: { term: 1, number: revision + 1, halt } as SyncPoint__Output });
    },
  };
}

type Heard = Pick<CommsLink, 'check' | 'send' | 'observe'>;

function linkTo({ welcome, blobs }: ServedJob, inbox: Inbox, ports: readonly MessagePort[], heard: Heard): CommsLink {
  const unasked = (): never => assert.fail('a trainer with the data asks for nothing else');
  const { nextDirective, syncPoint, chunks, nextChunks, fail, interruptible } = inbox;
  return {
    ...blobs,
    ...heard,
    nextDirective,
    syncPoint,
    chunks,
    nextChunks,
    fail,
    interruptible,
    board: progressBoard(newBoardBuffer()),
    metrics: { metricsPort: 9400, metricsAddress: '' },
    welcome: async () => welcome,
    compilation: inbox.compilation,
    retryBucketFor: unasked,
    startCollectives: () => ports,
    requestLeave: unasked,
    openDownloads: unasked,
    presign() {},
    requestDownloads: unasked,
    close: unasked,
    features: { list: unasked, read: unasked, write: unasked, reserve: unasked },
  };
}

/** The trainer's ends of its two collectives. */
async function collectivePorts(context: TestContext, welcome: Welcome__Output, rank: ReturnType<typeof memberAt>) {
  const channels = [new MessageChannel(), new MessageChannel()];
  const served = channels.map(({ port2 }) => port2);
  if (welcome.natsUrl === '') {
    for (const port of served) serveSingleMember(port);
    // Ports left open by a failed trainer would keep the process alive.
    context.after(() => {
      for (const { port1 } of channels) {
        port1.postMessage({ kind: 'close' } satisfies ToServer);
        port1.close();
      }
    });
  } else {
    const host = await startCollectiveServer(served, { ...welcome, ...rank, onWaiting() {}, onRefused() {} });
    context.after(() => host.close());
  }
  return channels.map(({ port1 }) => port1);
}
