// Starts a job's processes as a cluster does: configured by environment variables, without a launcher, and restarted
// whenever they exit.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { access } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { compiledProgram } from '../support/compiled-program.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { freePorts } from '../support/free-ports.ts';
import { natsServerFile, startNatsServer } from '../support/nats-server.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { slowSteps } from '../support/pacing.ts';
import { killMarked } from '../support/thaw-process.ts';
import { writeChaosJob } from './chaos/chaos-job.ts';

const token = 'a-token';
const mains = {
  coordinator: await compiledProgram('coordinator'),
  trainer: await compiledProgram('trainer'),
};

const folder = await temporaryFolder({ after });

describe('a job whose processes are started separately, as in Kubernetes pods', {
  skip: await skipWithoutEngine(),
}, () => {
  let address = '';
  let nats: Awaited<ReturnType<typeof startNatsServer>>;

  before(async () => {
    await ownCache(path.join(folder, 'cache'));
    await writeChaosJob(folder, { epochs: 3 });
    nats = await startNatsServer(natsServerFile() ?? '', ['-js', '-sd', path.join(folder, 'nats')]);
    address = `127.0.0.1:${await freePorts()}`;
  });
  after(async () => {
    await killMarked(folder);
    await nats.stop();
  });

  function start(role: keyof typeof mains, env: NodeJS.ProcessEnv): ChildProcess & { readonly exit: Promise<unknown> } {
    const common = { THAW_REPLACED: '1', THAW_TOKEN: token, THAW_CACHE: path.join(folder, 'cache'), TMPDIR: folder };
    const child: ChildProcess = spawn(process.execPath, [mains[role]], {
      env: { ...process.env, ...common, ...env, THAW_TEST_RUN: folder },
      stdio: 'ignore',
    });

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

  it('finishes under a replacement coordinator after the first coordinator receives SIGTERM', async () => {
    const first = coordinator('job-1');
    const { env, release } = await slowSteps(folder, { from: 3 });
    const trainer = start('trainer', { ...env, THAW_COORDINATOR: address, THAW_TRAINER_NAME: 'pod' });
    const training = await statusWhen(
      address,
      ({ state, progress }) => state === 'Training' && (progress?.step ?? 0) > 2,
    );
    assert.equal(training.uid, 'job-1');
    first.kill('SIGTERM');
    assert.equal(await first.exit, 0, 'the coordinator hands the job over to its successor');
    await release();
    const second = coordinator('job-1');
    const ended = await statusWhen(address, ({ state }) => state === 'Succeeded' || state === 'Failed');
    assert.deepEqual([ended.state, trainer.exitCode], ['Succeeded', null]);
    // The state needed only for resuming is deleted once the folder is marked as finished. The next coordinator must
    // work without it.
    const { blobs, jobMark } = resultFiles(path.join(folder, 'out'));
    const deadline = performance.now() + timeoutMilliseconds;
    while (existsSync(blobs) && performance.now() < deadline) await delay(20);
    assert.equal(existsSync(blobs), false, 'a finished job keeps no training states');
    second.kill('SIGKILL');
    await second.exit;
    const third = coordinator('job-1');
    const marked = new Set<string>();
    const watching = setInterval(() => marked.add(JSON.parse(readFileSync(jobMark, 'utf8')).state), 1);
    const again = await statusWhen(address, () => true).finally(() => clearInterval(watching));
    assert.deepEqual([...marked], ['Succeeded'], 'a coordinator that is killed now must leave a finished folder');
    assert.deepEqual([again.state, again.weightsDigest], ['Succeeded', ended.weightsDigest]);
    for (const child of [third, trainer]) child.kill('SIGTERM');
    assert.deepEqual(await Promise.all([third.exit, trainer.exit]), [0, 0]);

    // A new job with the same name moves the previous output folder aside.
    const next = coordinator('job-2');
    const begun = await statusWhen(address, () => true);
    assert.deepEqual([begun.uid, begun.state], ['job-2', 'Gathering']);
    await access(path.join(folder, 'out.1', 'report.json'));
    next.kill('SIGTERM');
    await next.exit;
  });
});

const timeoutMilliseconds = 120_000;

/** Polls for an accepted status. On timeout, throws an error that contains the last status. */
async function statusWhen(address: string, accept: (status: JobStatus__Output) => boolean): Promise<JobStatus__Output> {
  const until = performance.now() + timeoutMilliseconds;
  const client = connectJobs(address, { certificates: null, token });
  try {
    for (;;) {
      const status = await new Promise<JobStatus__Output | null>((resolve) => {
        client.get({}, (_error, reply) => resolve(reply ?? null));
      });
      if (status && accept(status)) return status;
      if (performance.now() > until) assert.fail(`timed out; last status: ${JSON.stringify(status)}`);
      await delay(100);
    }
  } finally {
    client.close();
  }
}
