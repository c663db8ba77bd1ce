// A new coordinator does not list the bucket, so it must find the bucket's region before it signs URLs. A loopback proxy
// leads AWS' host names to a mock.

import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { get } from 'node:http';
import { createServer } from 'node:https';
import path from 'node:path';
import { test } from 'node:test';
import { makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import { smallBucket } from '@thaw/datasets/remote/testing/small-bucket.ts';
import { reportIn } from '../support/determinism.ts';
import { oneOf } from '../support/endless-run.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { listeningPort, loopbackProxy } from '../support/loopback-proxy.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { eventsOf, startThaw, until } from '../support/thaw-process.ts';

const skip = await skipWithoutEngine();

test('a job on a bucket outside AWS_REGION survives a coordinator that is killed during extraction', {
  skip,
}, async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { changes: { spec: { data: { source: 's3://data' } } } });
  const objects: Record<string, Buffer> = {};
  for (const file of await readdir(path.join(folder, 'images'), { recursive: true }))
    if (file.endsWith('.png')) objects[file] = await readFile(path.join(folder, 'images', file));
  const bucket = await smallBucket(context, objects);

  let held: (() => void)[] | null = [];
  const redirected = { presigned: 0, afterKill: 0 };
  const validity = { from: new Date(), days: 1 };
  const pair = await makeCertificate(await makeAuthority(validity), { role: 'coordinator', job: null }, validity);
  const aws = createServer({ ...pair }, ({ url = '', headers }, response) => {
    const isPresigned = url.includes('X-Amz-Signature');
    if (![headers.host, headers.authorization ?? url].every((text) => text?.includes('eu-west-1'))) {
      redirected.presigned += Number(isPresigned);
      redirected.afterKill += Number(held === null);
      response
        .writeHead(301, { 'x-amz-bucket-region': 'eu-west-1' })
        .end('<Error><Code>PermanentRedirect</Code></Error>');
      return;
    }
    const serve = () =>
      get(`${bucket}/data${url}`, { headers }, (sent) =>
        sent.pipe(response.writeHead(sent.statusCode ?? 500, sent.headers)),
      );
    if (held && isPresigned) held.push(serve);
    else serve();
  });
  const proxy = await loopbackProxy(context, {
    answer: (_, response) => response.end(),
    port: await listeningPort(context, aws),
  });
  const env = {
    AWS_ENDPOINT_URL: undefined,
    AWS_ENDPOINT_URL_S3: undefined,
    AWS_REGION: 'us-east-1',
    HTTPS_PROXY: proxy.url,
    https_proxy: proxy.url,
    NO_PROXY: '127.0.0.1,localhost',
    no_proxy: '127.0.0.1,localhost',
    NODE_TLS_REJECT_UNAUTHORIZED: '0',
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
    THAW_CACHE: await ownCache(path.join(folder, 'cache')),
  };

  const run = await startThaw(['run', 'job.yaml', '--trainers', '1', '--out', 'out', '--json'], { cwd: folder, env });
  // The coordinator downloads few samples, so several downloads at once are a trainer's.
  await until(run, () => held?.[3]);
  process.kill(await oneOf(run, 'coordinator'), 'SIGKILL');
  for (const serve of held) serve();
  held = null;
  const { status, said, stdout } = await run.ended;
  assert.equal(status, 0, said);
  assert.ok(eventsOf(stdout).some(({ kind }) => kind === 'coordinatorReplaced'));
  assert.ok(redirected.afterKill > 0, 'the new coordinator had to find the region');
  assert.equal(redirected.presigned, 0);
  assert.deepEqual((await reportIn(folder, 'out')).badSamples.listed, []);
});
