// A proxy runs on loopback. The host names do not exist, so requests succeed only through it.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { afterEach, it } from 'node:test';
import { makeAuthority, makeCertificate } from '@thaw/common/certificates/make-certificates.ts';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { fetchSource } from '@thaw/models/sources/fetch-source.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { listeningPort, loopbackProxy } from '../../test/support/loopback-proxy.ts';

process.env.AWS_EC2_METADATA_DISABLED = 'true';

const content = 'the weights';
const answer: RequestListener = (_request, response) => void response.writeHead(200, { etag: '"a"' }).end(content);
const limits = { triesMax: 1 };
const heed = (env: NodeJS.ProcessEnv): void => configureNetwork(networkEnvironment(env));

afterEach(() => heed({}));

it('https: and s3: sources are downloaded through HTTPS_PROXY', async (context) => {
  const now = { from: new Date(), days: 1 };
  const pair = await makeCertificate(await makeAuthority(now), { role: 'coordinator', job: null }, now);
  const { url, asked } = await loopbackProxy(context, {
    answer,
    port: await listeningPort(context, createSecureServer({ ...pair }, answer)),
  });
  heed({ HTTPS_PROXY: url });
  await withoutVouching(async () => {
    const cacheDirectory = await temporaryFolder(context);
    for (const [source, host] of [
      ['https://models.invalid/net.h5', 'models.invalid'],
      ['s3://models/net.h5', 's3.invalid'],
    ] as const) {
      const { file } = await fetchSource(source, { cacheDirectory, limits, s3: { endpoint: 'https://s3.invalid' } });
      assert.equal(await readFile(file, 'utf8'), content);
      assert.equal(asked.at(-1), `CONNECT ${host}:443`);
    }
  });
});

it('http: sources use HTTP_PROXY without a tunnel, except for hosts in NO_PROXY', async (context) => {
  const { url, asked } = await loopbackProxy(context, { answer });
  const near = `127.0.0.1:${await listeningPort(context, createServer(answer))}`;
  heed({ http_proxy: url.replace('http://', ''), NO_PROXY: `.inside,${near}` });
  const cacheDirectory = await temporaryFolder(context);
  for (const host of ['models.invalid', near]) {
    const { file } = await fetchSource(`http://${host}/net.h5`, { cacheDirectory, limits });
    assert.equal(await readFile(file, 'utf8'), content);
  }
  assert.deepEqual(asked, ['GET http://models.invalid/net.h5']);
});

it("an S3 download through a proxy follows a redirect to the bucket's region", async (context) => {
  const now = { from: new Date(), days: 1 };
  const pair = await makeCertificate(await makeAuthority(now), { role: 'coordinator', job: null }, now);
  const hosts: string[] = [];
  const aws: RequestListener = (request, response) => {
    const { host = '' } = request.headers;
    hosts.push(host);
    if (host.includes('eu-west-1')) answer(request, response);
    else response.writeHead(301, { 'x-amz-bucket-region': 'eu-west-1' }).end();
  };
  const port = await listeningPort(context, createSecureServer({ ...pair }, aws));
  const { url } = await loopbackProxy(context, { answer, port });
  heed({ HTTPS_PROXY: url });
  await withoutVouching(async () => {
    const { file } = await fetchSource('s3://models/a/net.h5', {
      cacheDirectory: await temporaryFolder(context),
      limits,
    });
    assert.equal(await readFile(file, 'utf8'), content);
  });
  assert.deepEqual(hosts, ['models.s3.us-east-1.amazonaws.com', 'models.s3.eu-west-1.amazonaws.com']);
});

/** The test servers' certificates are untrusted. */
async function withoutVouching(work: () => Promise<void>): Promise<void> {
  const before = process.env.NODE_TLS_REJECT_UNAUTHORIZED;
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
  try {
    await work();
  } finally {
    if (before === undefined) delete process.env.NODE_TLS_REJECT_UNAUTHORIZED;
    else process.env.NODE_TLS_REJECT_UNAUTHORIZED = before;
  }
}
