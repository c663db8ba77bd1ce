// The processes of a job as a cluster starts them: by environment variables, with nobody who holds them together, and
// again whenever they end.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { access, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { compiledProgram } from '../support/compiled-program.ts';
import { freePorts } from '../support/free-ports.ts';
import { natsServerFile, startNatsServer } from '../support/nats-server.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { writeChaosJob } from './chaos/chaos-job.ts';

const token = 'a-token';
const mains = {
  coordinator: await compiledProgram('coordinator'),
  trainer: await compiledProgram('trainer'),
};

describe('processes that are started as pods are', { skip: await skipWithoutEngine() }, () => {
  let folder = '';
  let address = '';
  let nats: Awaited<ReturnType<typeof startNatsServer>>;
  const started: ChildProcess[] = [];

  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-pods-'));
    await ownCache(path.join(folder, 'cache'));
    await writeChaosJob(folder, { epochs: 12 });
    nats = await startNatsServer(natsServerFile() ?? '', ['-js', '-sd', path.join(folder, 'nats')]);
    address = `127.0.0.1:${await freePorts()}`;
  });
  after(async () => {
    for (const child of started) child.kill('SIGKILL');
    await nats.stop();
    // The search beside a coordinator that was killed writes its compiled source there until it notices.
    await rm(folder, { recursive: true, force: true, maxRetries: 20 });
  });

  function start(role: keyof typeof mains, env: NodeJS.ProcessEnv): ChildProcess & { readonly exit: Promise<unknown> } {
    const common = { THAW_REPLACED: '1', THAW_TOKEN: token, THAW_CACHE: path.join(folder, 'cache'), TMPDIR: folder };
    const child: ChildProcess = spawn(process.execPath, [mains[role]], {
      env: { ...process.env, ...common, ...env },
      stdio: 'ignore',
    });
    started.push(child);
    return Object.assign(child, { exit: new Promise((resolve) => child.once('exit', resolve)) });
  }

  const coordinator = (uid: string) =>
    start('coordinator', {
      THAW_JOB_FILE: path.join(folder, 'job.yaml'),
      THAW_JOB_UID: uid,
      THAW_OUT: path.join(folder, 'out'),
      THAW_NATS_URL: nats.url,
      THAW_LISTEN: address,
    });

  it('coordinators take over from each other, and say how the job ended until they are sent away', async () => {
    const first = coordinator('job-1');
    const trainer = start('trainer', { THAW_COORDINATOR: address, THAW_TRAINER_NAME: 'pod' });
    const training = await statusWhen(
      address,
      ({ state, progress }) => state === 'Training' && (progress?.step ?? 0) > 2,
    );
    assert.equal(training.uid, 'job-1');
    first.kill('SIGTERM');
    assert.equal(await first.exit, 0, 'it leaves the job to the next one');
    const second = coordinator('job-1');
    const ended = await statusWhen(address, ({ state }) => state === 'Succeeded' || state === 'Failed');
    assert.deepEqual([ended.state, trainer.exitCode], ['Succeeded', null]);
    // What only a run that goes on needs goes once the folder says so, and the next coordinator does without it.
    const { blobs } = resultFiles(path.join(folder, 'out'));
    for (let tries = 0; tries < 500 && existsSync(blobs); tries++) await delay(20);
    assert.equal(existsSync(blobs), false, 'states of a finished job');
    second.kill('SIGKILL');
    await second.exit;
    const third = coordinator('job-1');
    const again = await statusWhen(address, () => true);
    assert.deepEqual([again.state, again.weightsDigest], ['Succeeded', ended.weightsDigest]);
    for (const child of [third, trainer]) child.kill('SIGTERM');
    assert.deepEqual(await Promise.all([third.exit, trainer.exit]), [0, 0]);

    // Another job of the same name: the result of the one before is set aside.
    const next = coordinator('job-2');
    const begun = await statusWhen(address, () => true);
    assert.deepEqual([begun.uid, begun.state], ['job-2', 'Gathering']);
    await access(path.join(folder, 'out.1', 'report.json'));
    next.kill('SIGTERM');
    await next.exit;
  });
});

const answerMilliseconds = 120_000;

/** Throws with the last status when none is it in time. */
async function statusWhen(address: string, isIt: (status: JobStatus__Output) => boolean): Promise<JobStatus__Output> {
  const until = performance.now() + answerMilliseconds;
  const client = connectJobs(address, { certificates: null, token });
  try {
    for (;;) {
      const status = await new Promise<JobStatus__Output | null>((resolve) => {
        client.get({}, (_error, reply) => resolve(reply ?? null));
      });
      if (status && isIt(status)) return status;
      if (performance.now() > until) assert.fail(`not seen in time; the last status: ${JSON.stringify(status)}`);
      await delay(100);
    }
  } finally {
    client.close();
  }
}
