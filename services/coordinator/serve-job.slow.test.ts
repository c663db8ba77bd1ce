// A coordinator from its job file to its end, in this process and without trainers: real folders, servers and broker.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { existsSync } from 'node:fs';
import { readdir, readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { connectJobs, connectSession } from '@thaw/common/wire/client/connect.ts';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { requireJobMarker, writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { readToken } from '@thaw/results/output-folder/job-token.ts';
import { pageUrl } from '@thaw/results/page-url.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import { connectBroker } from './adapters/broker.ts';
import { openJobKey } from './adapters/job-key.ts';
import type { JobState } from './core/state/state.ts';
import { openMetricsEndpoint } from './metrics/metrics-endpoint.ts';
import type { Announcement, ShutdownHandle } from './run-job.ts';
import { type ServeOptions, serveJob } from './serve-job.ts';
import { aHello } from './testing/builders.ts';

const access = { certificates: null, token: 'a-token' };
let [folder, natsUrl] = ['', ''];
let processes = 0;

/** Starts a coordinator for the run of this name, which is also the name of its folder and its uid. */
function start(run: string, changes: Partial<ServeOptions> = {}) {
  const news = new EventEmitter();
  const endable = once(news, 'endable');
  const announced = once(news, 'ready');
  const own = (++processes).toString(16).padStart(16, '0');
  const endpoint = openMetricsEndpoint('127.0.0.1:0');
  const ended = endpoint.then((metrics) =>
    serveJob({
      given: { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: folder },
      out: path.join(folder, run),
      cacheDirectory: path.join(folder, 'cache'),
      hasTensorflow: true,
      listen: '127.0.0.1:0',
      metrics,
      secured: null,
      token: access.token,
      launched: true,
      overwrite: false,
      resume: false,
      takeOver: false,
      stageBytes: 0,
      stagesSince: 0,
      pause: { stage: 0, epochs: 1 },
      runToken: own,
      coordinatorId: own,
      newUid: () => run,
      openLog: () => createLogger({ name: 'test', level: 'silent' }),
      openNats: async () => ({ coordinator: natsUrl, trainer: `${natsUrl}#trainer` }),
      onShutdownHandle: (ways) => news.emit('endable', ways),
      ready: (announcement) => news.emit('ready', announcement),
      ...changes,
    }).finally(metrics.close),
  );
  const ready = Promise.race([announced, ended.then(() => announced)]).then(([one]) => one as Announcement);
  ready.catch(() => undefined);
  const ways = endable.then(([given]) => given as ShutdownHandle);
  const cancel = async () => {
    await ready;
    (await ways).cancel('seen enough');
    return ended;
  };
  return { ready, ended, ways, cancel, endpoint };
}

/** Leaves a run as a coordinator does that was killed in such a state. */
async function leaveAs(last: JobState, changes: Partial<JobState>): Promise<void> {
  const broker = await connectBroker({ url: natsUrl, name: 'test', certificates: null, patienceMilliseconds: 0 });
  try {
    const key = await openJobKey(broker, { uid: last.uid, monotonic: () => 0, isAlone: true });
    await key.save({ ...(await key.take(last)), ...changes, write: 2 });
  } finally {
    await broker.close();
  }
}

async function markOf(run: string) {
  const { uid, state, pid } = await requireJobMarker(path.join(folder, run));
  return [uid, state, pid];
}

async function eventsOf(run: string): Promise<string[]> {
  const text = await readFile(resultFiles(path.join(folder, run)).events, 'utf8');
  return text.split('\n').flatMap((line) => (line ? [JSON.parse(line).kind] : []));
}

/** Watches the job until it has logged an event of this kind. */
async function logged(jobs: JobsClient, kind: string): Promise<void> {
  const watch = jobs.watch({}).on('error', () => undefined);
  for await (const { events } of watch as AsyncIterable<JobUpdate__Output>) {
    if (events.some((line) => JSON.parse(line).kind === kind)) return watch.cancel();
  }
  assert.fail(`the job has ended without ${kind}`);
}

const endings: (() => Promise<void>)[] = [];
before(async () => {
  folder = await temporaryFolder({ after: (ending) => endings.push(ending) });
  await writeTinyJob(folder, { images: { classes: ['circle', 'square'], perClass: 10 } });
  const nats = await startNatsServer(natsServerFile() as string, ['-js', '-sd', path.join(folder, 'broker')]);
  endings.unshift(nats.stop);
  natsUrl = nats.url;
});
after(async () => {
  for (const ending of endings) await ending();
});

describe('a coordinator', () => {
  it('serves Prometheus metrics while the job is still being prepared', async () => {
    let whilePreparing = '';
    const run = start('scraped', {
      async openNats() {
        whilePreparing = await (await run.endpoint).registry.metrics();
        return { coordinator: natsUrl, trainer: natsUrl };
      },
    });
    await run.ready;
    assert.match(whilePreparing, /_operation_info\{operation="Indexing",finetunejob="\w+"\} 1/);
    assert.match(await (await run.endpoint).registry.metrics(), /_operation_info\{operation="Starting"/);
    await run.cancel();
  });

  it('creates no output folder if it is stopped while preparing the job', async () => {
    const { ended } = start('early', { onShutdownHandle: ({ stop }) => stop('SIGINT') });
    await assert.rejects(ended, { code: 'Cancelled', message: /before training.*SIGINT$/ });
    assert.equal(existsSync(path.join(folder, 'early')), false);
  });

  it('serves its gRPC API, metrics and live page at the addresses that it publishes', async (context) => {
    const files = resultFiles(path.join(folder, 'served'));
    const viewListen = `127.0.0.1:${await freePorts()}`;
    const run = start('served', { pageListen: '127.0.0.1:0', viewListen });
    context.after(run.cancel);
    const { grpcPort, metricsAddress, pageAddress } = await run.ready;
    const { address, page, pid } = JSON.parse(await readFile(files.coordinator, 'utf8'));
    assert.deepEqual([address, page, pid], [`127.0.0.1:${grpcPort}`, pageAddress, process.pid]);
    assert.deepEqual(await markOf('served'), ['served', 'Running', process.pid]);
    const read = async (url: string) => (await fetch(url, { headers: { connection: 'close' } })).text();
    assert.match(await read(`http://${pageAddress}/`), /no valid token/);
    assert.match(
      await read(pageUrl(String(pageAddress), await readToken(path.join(folder, 'served')))),
      /<h1>tiny<\/h1>/,
    );
    assert.match(await read(`http://${metricsAddress}/metrics`), /finetunejob="tiny"/);
    const viewer = connectJobs(viewListen, { certificates: null, token: null });
    await logged(viewer, 'jobStarted').finally(() => viewer.close());
    const stranger = connectJobs(address, { certificates: null, token: null });
    const refused = promisify(stranger.scale.bind(stranger))({ replicas: 2 }).finally(() => stranger.close());
    await assert.rejects(refused, /token/);
    const [sessions, jobs] = [connectSession(address, access), connectJobs(address, access)];
    const session = sessions.open().on('error', () => undefined);
    session.write({ hello: aHello(0) });
    assert.equal((await once(session, 'data'))[0].welcome.natsUrl, `${natsUrl}#trainer`);
    await promisify(jobs.reportExit.bind(jobs))({ name: 'trainer-0', pid: 100, reason: 'killed' });
    await promisify(jobs.scale.bind(jobs))({ replicas: 3 });
    await assert.rejects(promisify(jobs.resume.bind(jobs))({}), /not suspended/);
    await promisify(jobs.suspend.bind(jobs))({});
    session.cancel();
    for (const client of [sessions, jobs]) client.close();
    const { wanted, plan } = await run.cancel();
    assert.deepEqual([wanted, plan.pause], [3, { stage: 0, epochs: 1 }]);
    const kinds = ['jobStarted', 'trainerJoined', 'trainerLost', 'trainersScaled', 'jobSuspended', 'jobCancelled'];
    assert.deepEqual(await eventsOf('served'), kinds);
    assert.deepEqual([await markOf('served'), existsSync(files.coordinator)], [['served', 'Cancelled', null], false]);
  });

  it('resumes a job from the output folder without being given the job file', async () => {
    const out = path.join(folder, 'resumed');
    await start('resumed').cancel();
    const { blobs } = resultFiles(out);
    const artifacts = await readdir(blobs);
    await diskBlobStore(blobs).put('a state that nothing refers to');
    const given = { jobText: aTinyJob({ spec: { train: { seed: 8 } } }), fileName: 'job.yaml', baseDir: folder };
    await assert.rejects(start('resumed', { resume: true, given }).ended, /found train\.seed 8; expected 7/);
    const again = { resume: true, given: null, newUid: () => 'unused' };
    const [images, elsewhere] = [path.join(folder, 'images'), path.join(folder, 'elsewhere')];
    await rename(images, elsewhere);
    try {
      await assert.rejects(start('resumed', again).ended, /moved.*--resume/);
      await assert.rejects(start('resumed', { resume: true }).ended, { message: /does not exist [^;]*$/ });
    } finally {
      await rename(elsewhere, images);
    }
    const { uid, term, plan } = await start('resumed', { ...again, finish: true }).cancel();
    assert.deepEqual([uid, term, plan.isToFinish, await readdir(blobs)], ['resumed', 2, true, artifacts]);
    assert.deepEqual(await eventsOf('resumed'), ['jobStarted', 'jobCancelled', 'jobResumed', 'jobCancelled']);
    await writeJobMarker(out, { ...(await requireJobMarker(out)), uid: 'unknown' });
    await assert.rejects(start('resumed', { takeOver: true, given: null }).ended, {
      code: 'OutputConflict',
      message: /4 events.*no job state/,
    });
    assert.deepEqual(await markOf('resumed'), ['unknown', 'Failed', null]);
    const recovered = await start('resumed', again).cancel();
    assert.deepEqual([recovered.term, recovered.resumed.times], [3, 2]);
  });

  it('that has been replaced does not overwrite the run status in the output folder', async () => {
    const first = start('taken');
    const jobs = connectJobs(`127.0.0.1:${(await first.ready).grpcPort}`, access);
    await logged(jobs, 'jobStarted').finally(() => jobs.close());
    const second = start('taken', { takeOver: true, given: null });
    await second.ready;
    await assert.rejects(first.cancel(), { code: 'TermSuperseded' });
    const held = await markOf('taken');
    assert.equal((await second.cancel()).term, 2);
    assert.deepEqual(held, ['taken', 'Running', process.pid]);
    assert.deepEqual(await markOf('taken'), ['taken', 'Cancelled', null]);
    assert.deepEqual(await eventsOf('taken'), ['jobStarted', 'coordinatorReplaced', 'jobCancelled']);
  });

  it('that takes over during the export resumes the job instead of starting a new run', async (context) => {
    const first = start('left');
    const [{ stop }] = await Promise.all([first.ways, first.ready]);
    // The timer that cancels a job which takes too long to stop is not to outlive this test.
    context.mock.timers.enable({ apis: ['setTimeout'] });
    stop('SIGTERM');
    context.mock.timers.reset();
    const stopped = await first.ended;
    assert.deepEqual([stopped.phase, stopped.reason], ['Cancelled', 'SIGTERM']);
    await leaveAs(stopped, { phase: 'Exporting', wanted: 3 });
    const resumed = await start('left', { takeOver: true, given: null }).cancel();
    assert.deepEqual([resumed.plan.replicas, resumed.runToken], [3, stopped.runToken]);
    assert.deepEqual((await eventsOf('left')).slice(2), ['jobResumed', 'jobCancelled']);
    await leaveAs(resumed, { phase: 'Succeeded' });
    const { blobs } = resultFiles(path.join(folder, 'left'));
    assert.equal(existsSync(blobs), true);
    await start('left', { takeOver: true, given: null }).ended;
    assert.deepEqual([await markOf('left'), existsSync(blobs)], [['left', 'Succeeded', null], false]);
  });

  for (const [code, isReplaced, state] of [
    ['BrokerLost', false, 'Failed'],
    ['BrokerLost', true, 'Running'],
    ['Cancelled', true, 'Cancelled'],
  ] as const) {
    it(`${isReplaced ? 'with' : 'without'} failover leaves the run marked as ${state} when it exits with ${code}`, async () => {
      const openNats = () => Promise.reject(new ThawError(code, 'before the broker was there'));
      const { ended } = start(state, { openNats, ...(isReplaced && { dismissed: Promise.resolve() }) });
      await assert.rejects(ended, { code });
      assert.deepEqual(await markOf(state), [state, state, state === 'Running' ? process.pid : null]);
    });
  }

  it('on a cluster still answers status requests after the job has ended', async () => {
    const news = new EventEmitter();
    const run = start('pod', { dismissed: once(news, 'dismissed').then(() => undefined) });
    const jobs = connectJobs(`127.0.0.1:${(await run.ready).grpcPort}`, access);
    const ended = run.cancel();
    try {
      await once(jobs.watch({}).resume(), 'end');
      const { status } = (await once(jobs.watch({}), 'data'))[0] as JobUpdate__Output;
      assert.equal(status?.state, 'Cancelled');
    } finally {
      jobs.close();
      news.emit('dismissed');
      await ended;
    }
  });
});
