// The real comms thread between this one and a coordinator's services on loopback.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { createBlobService } from '@thaw/coordinator/adapters/blob-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import type { CoordinatorMessage } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { SamplesHandlers } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import type { SessionHandlers } from '@thaw/proto/gen/thaw/v1/Session.ts';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { commsThread } from '@thaw/training/link/comms-link.ts';
import { Superseded } from '@thaw/training/link/inbox.ts';
import { scriptedBroker } from '@thaw/training/nats/testing/scripted-broker.ts';
import { coordinatorWith } from '@thaw/training/testing/loopback-coordinator.ts';
import { downloadedTexts } from '@thaw/training/testing/opened-downloads.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';

const bytesOf = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);
const identity = { name: 'trainer-0', incarnation: '00000000000000aa', isGuest: true };

/** Row 0 cannot be read. */
const samples: SamplesHandlers = {
  Fetch(call) {
    const unreadable = { code: 'SourceNotFound', message: 'gone' };
    const whole = { totalBytes: 5, data: Buffer.from('bytes') };
    call.write({ parts: call.request.rows.map((row) => ({ row, ...(row === 0 ? { unreadable } : whole) })) });
    call.end();
  },
};

/** A comms thread that a coordinator has admitted. */
async function welcomed(context: TestContext) {
  const folder = await temporaryFolder(context);
  const store = diskBlobStore(path.join(folder, 'coordinator'));
  const events = new EventEmitter();
  const heard: TrainerMessage__Output[] = [];
  const session: SessionHandlers = {
    Open(call) {
      events.on('say', (message) => call.write(message));
      call.on('end', () => call.end());
      call.on('data', (message: TrainerMessage__Output) => {
        heard.push(message);
        events.emit('heard');
      });
    },
  };
  const traffic = { served() {}, stored() {}, failed() {} };
  const blobs = createBlobService(store, traffic, { monotonic: () => 0, access: openAccess });
  const link = await commsThread()({
    ...identity,
    launched: true,
    certificates: null,
    token: null,
    network: networkEnvironment({}),

    logFile: path.join(folder, 'log.jsonl'),
    logLevel: undefined,
    node: 'node-1',
    mesh: { port: 0, certificateFolder: null, isWithinNode: false, isPlaintextAllowed: false, env: {} },
    cacheDirectory: folder,
    listen: '127.0.0.1:0',
    metricsListen: '127.0.0.1:0',
    coordinator: await coordinatorWith(context, { Session: session, Blobs: blobs, Samples: samples }),
  });
  const say = (message: CoordinatorMessage): void => void events.emit('say', message);
  /** Waits for the first message that has this, among those that have come too. */
  const hear = async <T>(find: (message: TrainerMessage__Output) => T): Promise<NonNullable<T>> => {
    while (!heard.some(find)) await once(events, 'heard');
    return heard.map(find).find(Boolean) as NonNullable<T>;
  };
  await hear(({ hello }) => hello);
  say({ welcome: { uid: openAccess.job, name: 'tiny', term: 1, runToken: 'ab'.repeat(8) } });
  await link.welcome();
  return { link, store, say, hear, folder };
}

type Welcomed = Awaited<ReturnType<typeof welcomed>>;

async function directivesCome({ link, say, hear }: Welcomed): Promise<void> {
  const { name, incarnation, isGuest, pid } = await hear(({ hello }) => hello);
  assert.deepEqual({ name, incarnation, isGuest, pid }, { ...identity, pid: process.pid });
  say({ syncPoint: { term: 1, number: 4, checkpoint: { member: 0 } } });
  say({ directive: { term: 1, revision: 7, halt: { reason: 'wait' } } });
  assert.equal((await link.nextDirective()).halt?.reason, 'wait');
  assert.equal(link.syncPoint()?.number, 4);
  link.check(7);
  assert.throws(() => link.check(6), Superseded);
}

async function blobsPass({ link, store }: Welcomed): Promise<void> {
  const [graph, weights] = [await store.put('graph'), await store.put('weights')];
  assert.deepEqual(await link.fetch(graph), bytesOf('graph'));
  assert.equal(await readFile(await link.fetchFile(weights), 'utf8'), 'weights');
  const state = { digest: digestOf('state'), bytes: 5 };
  assert.equal(await link.keep(state.digest), false);
  await assert.rejects(link.fetch(state.digest), { code: 'BlobNotFound' });
  const given = bytesOf('state');
  assert.deepEqual([await link.store(given), await link.keep(state.digest)], [state, true]);
  assert.equal(given.length, 0, 'bytes are moved, not copied');
}

async function metricsCount({ link, folder }: Welcomed): Promise<void> {
  const ids = ['a', 'b'];
  const train = { ids, paths: ids, labels: [0, 0], byteLengths: [5, 5], stamps: ids.map((id) => id.repeat(32)) };
  await link.openDownloads({
    manifest: writeManifest({ classes: ['a'], sets: { train, validation: train, test: train }, digest: 'data' }),
    sets: ['train'],
    servedRoot: '/data',
    fileBytesMax: 5,
    cacheDirectory: folder,
    scratchBytes: 1e6,
    cacheBytes: 0,
  });
  const positions = [1, 0].map((index) => ({ set: 'train', index }) as const);
  assert.deepEqual(await downloadedTexts(link, positions), ['bytes', 'SourceNotFound: gone']);
  link.observe({ kind: 'engine', tensors: 11, bytes: 12 });
  await link.keep(digestOf('nothing'));
  const text = await (await fetch(`http://${link.metrics.metricsAddress}/metrics`)).text();
  const served = (name: string) => new RegExp(`^thaw_trainer_${name}{(.*)} (\\d+)$`, 'm').exec(text)?.slice(1);
  const labels = 'finetunejob="tiny",trainer="trainer-0"';
  assert.deepEqual(served('engine_tensors'), [labels, '11']);
  assert.deepEqual([served('samples_fetched_total')?.[1], served('sample_fetched_bytes_total')?.[1]], ['1', '5']);
  assert.deepEqual(served('fetched_bytes_total'), [`from="coordinator",${labels}`, `${'graphweights'.length}`]);
}

async function heartbeatsTell({ link, hear }: Welcomed): Promise<void> {
  const ofSteps = { generation: 2, learningRate: 3, gradientNorm: 4, samplesPerSecond: 5, stepSeconds: 6 };
  const metrics = { ...ofSteps, ownSeconds: 7, exchangeSeconds: 8, gradientBytes: 9 };
  link.board.enter('features', 40);
  link.board.tick(30);
  link.board.set({ ...metrics, loss: 0.5, accuracy: 0.75, step: 10 });
  // A heartbeat may have read its first metrics before they were written.
  const { phaseSeconds, activitySeconds, usage, ...told } = await hear(({ heartbeat: beat }) =>
    beat?.metrics.accuracy === 0.75 && beat.generation === 2 && beat.step === 10 ? beat : null,
  );
  assert.deepEqual(told, {
    ...metrics,
    step: 10,
    metrics: { loss: 0.5, accuracy: 0.75 },
    waitingFor: '',
    bucketProblem: '',
    _usage: 'usage',
    phase: 'features',
    ticks: 1,
    done: 30,
    total: 40,
  });
  assert.ok(phaseSeconds > 0);
  assert.deepEqual([usage?.rows, Number(usage?.resourceSeconds.compute) > 0], [30, true]);
  assert.deepEqual([Number(activitySeconds.features) > 0, activitySeconds.steps], [true, 0]);
}

async function leavingIsHeard({ link, hear }: Welcomed): Promise<void> {
  assert.equal(await link.requestLeave('SIGTERM'), false);
  link.send({ ready: { probeDigest: 'probe' } });
  assert.equal(await link.requestLeave('SIGINT'), true);
  assert.equal((await hear(({ leaving }) => leaving)).reason, 'SIGTERM');
}

async function refusalIsFatal({ link, say }: Welcomed): Promise<void> {
  say({ refusal: { code: 'EngineClassMismatch', message: 'another engine' } });
  await assert.rejects(link.nextDirective(), { code: 'EngineClassMismatch', message: /another engine$/ });
  assert.throws(() => link.check(7), { code: 'EngineClassMismatch' });
}

async function collectivesStart({ link }: Welcomed, context: TestContext): Promise<void> {
  const broker = await scriptedBroker(context);
  const ports = link.startCollectives(2, { ...(await link.welcome()), natsUrl: `nats://${broker.address}` });
  await (await broker.next()).greet();
  const told = await Promise.all(ports.map((port) => once(port, 'message')));
  for (const port of ports) port.close();
  assert.deepEqual(
    told.map(([{ code }]) => code),
    ['SetupMissing', 'SetupMissing'],
  );
}

// Starting a thread takes longer than all that is asked of it here, so that one serves for all.
test("a trainer's communication thread", async (context) => {
  const comms = await welcomed(context);
  await context.test('forwards each coordinator command to the trainer and cancels work for older commands', () =>
    directivesCome(comms),
  );
  await context.test('downloads and uploads blobs', () => blobsPass(comms));
  await context.test('downloads samples and serves download metrics', () => metricsCount(comms));
  await context.test("sends the trainer's progress as heartbeats", () => heartbeatsTell(comms));
  await context.test('lets the trainer leave gracefully only after the trainer has reported ready', () =>
    leavingIsHeard(comms),
  );
  await context.test('fails with a fatal error if the coordinator refuses the trainer', () => refusalIsFatal(comms));
  await context.test("reports a setup error if the broker's max_payload is too small for the all-reduce", (own) =>
    collectivesStart(comms, own),
  );
  comms.link.send({ goodbye: { appliedStep: 10 } });
  await comms.link.close();
  assert.equal((await comms.hear(({ goodbye }) => goodbye)).appliedStep, 10, 'what was sent last still arrives');
});
