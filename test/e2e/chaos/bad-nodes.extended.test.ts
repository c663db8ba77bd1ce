// Three of a job's four hosts break at once, each in another way. test/gpu/node-fault.gpu.ts breaks a GPU.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, readlinkSync, renameSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { HostedJob } from '../../../bench/large-video/hosts.ts';
import { type Disturbance, type Run, runJob } from '../../../bench/large-video/scenarios.ts';
import { cachedFfmpeg } from '../../../packages/setup/locations.mjs';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../../support/needed-parts.ts';
import { ownCache } from '../../support/own-cache.ts';
import { bucketJob } from './bucket-job.ts';

type Host = ReturnType<HostedJob['host']>;

/** Affects every later decoder of the host, whether or not one is running or has run before. */
function replaceDecoder({ disk }: Host, script: string): void {
  const decoder = cachedFfmpeg({ THAW_CACHE: path.join(disk, 'cache') });
  writeFileSync(`${decoder}.new`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  renameSync(`${decoder}.new`, decoder);
}

/** Makes ffmpeg's writes fail with ENOSPC. */
const fillDisk = (host: Host) => replaceDecoder(host, `exec '${cachedFfmpeg(process.env)}' "$@" >/dev/full`);

const exhaustThreads = (host: Host) =>
  replaceDecoder(host, `echo '[error] pthread_create() failed: Resource temporarily unavailable' >&2; exit 245`);

/** Whether a connection from this local port belongs to the host. */
function ownsPort({ pids }: Host, port: number): boolean {
  const sockets = readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local = '']) => Number.parseInt(local.slice(-4), 16) === port)
    .map((fields) => `socket:[${fields[9]}]`);
  const unlessGone = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch {
      return undefined;
    }
  };
  return pids.some((pid) =>
    unlessGone(() => readdirSync(`/proc/${pid}/fd`))?.some((fd) =>
      sockets.includes(unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? ''),
    ),
  );
}

const folder = await temporaryFolder({ after });

describe('a job with faulty nodes', { skip: await skipWithoutEngine() }, () => {
  let run: (replicas: number, disturb?: Disturbance) => Promise<Run>;
  let undisturbed: Run;

  before(async () => {
    const { setup, ...options } = await bucketJob(folder, 80);
    run = async (replicas, disturb) => {
      const workspace = await ownCache(await mkdtemp(path.join(folder, 'workspace-')));
      return runJob(setup, { ...options, replicas, workspace, ...(disturb && { disturb }) });
    };
    undisturbed = await run(1);
  });

  /** A slow bucket holds the job until `inject` has run. */
  const inStage =
    (stage: number, inject: Disturbance): Disturbance =>
    async (job, bucket) => {
      await job.until(({ trainersReady }) => trainersReady > 0);
      bucket.latencyMilliseconds = 500;
      await job.until(
        ({ generation, trainersReady, progress }) => generation > 0 && trainersReady === 4 && progress?.stage === stage,
      );
      bucket.latencyMilliseconds = 0;
      await inject(job, bucket);
    };

  for (const [stage, phase] of ['the extraction pass', 'an unfrozen stage'].entries()) {
    it(`ends with the undisturbed weights after a full disk, a lack of threads and a lost route in ${phase}`, async () => {
      const disturb = inStage(stage, async (job, bucket) => {
        const cutOff = job.host('trainer-2');
        fillDisk(job.host('trainer-0'));
        exhaustThreads(job.host('trainer-1'));
        bucket.faults = { isCutOff: (port) => ownsPort(cutOff, port) };
        const { faults } = await job.until((status) => status.faults.length === 3 || status.state === 'Succeeded');
        bucket.faults = {};
        const expected = ['trainer-0 StorageFailed', 'trainer-1 Internal', 'trainer-2 BucketUnavailable'];
        assert.deepEqual(faults.map(({ node, code }) => `${node} ${code}`).sort(), expected);
      });
      const { measured, events } = await run(4, disturb);
      assert.equal(measured.weightsDigest, undisturbed.measured.weightsDigest);
      assert.ok(!events.some(({ kind }) => kind === 'badSamples'));
    });
  }

  it('fails with the error that all nodes report', async () => {
    const disturb = inStage(0, async (job) => {
      for (const i of [0, 1, 2, 3]) exhaustThreads(job.host(`trainer-${i}`));
    });
    await assert.rejects(run(4, disturb), /the job has ended: .*pthread_create/);
  });
});
