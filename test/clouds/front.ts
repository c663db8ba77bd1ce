// Starts SeaweedFS, fake-gcs-server and Azurite, each with the bucket `videos`, behind one HTTPS server that has the providers'
// host names. It issues tokens, enforces Google's, and injects faults. It runs only in the namespace of clouds.slow.test.ts.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { DefaultAzureCredential } from '@azure/identity';
import { BlobServiceClient } from '@azure/storage-blob';
import type { BucketScheme } from '@thaw/common/data/bucket-address.ts';
import { AwsClient } from 'aws4fetch';
import { azureAccount, hosts } from './hosts.ts';
import { type Answer, federatedToken, tenant, tokenServices } from './identity.ts';

export const folder = process.env.THAW_TEST_FOLDER as string;
export const schemes = ['s3', 'gs', 'az'] as const;
const ports = { s3: 8333, gs: 4443, az: 10_000, metadata: 988 };
const keys = { accessKeyId: 'thaw', secretAccessKey: 'secret-of-the-test' };
const pageParameters = { s3: 'max-keys', gs: 'maxResults', az: 'maxresults' };

export interface Front {
  /** Returns the status with which a request to a store fails, or nothing. */
  fault: ((request: IncomingMessage) => number | undefined) | null;
  /** The requests for tokens and for user delegation keys. */
  credentialRequests: number;
  pageKeys: number | null;
  readonly settings: { tokenSeconds: number };
}

/** Also sets this process's environment to that of a coordinator's pod with a workload identity. */
export async function startFront(): Promise<Front> {
  assert.deepEqual(Object.keys(networkInterfaces()), ['lo']);
  const tokens = tokenServices();
  const front: Front = { fault: null, credentialRequests: 0, pageKeys: null, settings: tokens.settings };
  const answer = (response: ServerResponse, [status, body]: Answer): void => {
    response
      .writeHead(status, { 'content-type': 'application/json', 'metadata-flavor': 'Google' })
      .end(JSON.stringify(body));
  };
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const url = new URL(`https://${request.headers.host}${request.url}`);
    const scheme = schemes.find((one) => hosts[one] === url.hostname);
    if (!scheme || url.searchParams.get('comp') === 'userdelegationkey') front.credentialRequests += 1;
    if (!scheme) {
      const form = new URLSearchParams(await text(request));
      return answer(response, url.hostname === hosts.entra ? tokens.entra(url, form) : tokens.downscope(form));
    }
    const status = front.fault?.(request) ?? (scheme === 'gs' ? tokens.googleRefusal(request, url) : null);
    if (!status) return forward(scheme, request, response, front.pageKeys);
    await text(request);
    response.writeHead(status).end();
  };
  const [key, cert] = await Promise.all(['key.pem', 'cert.pem'].map((name) => readFile(path.join(folder, name))));
  const servers = [
    https
      .createServer({ key, cert }, (request, response) => void serve(request, response).catch(() => response.destroy()))
      .listen(443),
    http.createServer((request, response) => answer(response, tokens.metadata(request))).listen(ports.metadata),
  ];
  await Promise.all(servers.map((server) => once(server.unref(), 'listening')));
  await writeFile(path.join(folder, 'federated-token'), federatedToken);
  Object.assign(process.env, {
    AWS_ENDPOINT_URL: `https://${hosts.s3}`,
    AWS_ACCESS_KEY_ID: keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    GCE_METADATA_HOST: `127.0.0.1:${ports.metadata}`,
    AZURE_STORAGE_ACCOUNT: azureAccount,
    AZURE_TENANT_ID: tenant,
    AZURE_CLIENT_ID: tenant,
    AZURE_FEDERATED_TOKEN_FILE: path.join(folder, 'federated-token'),
  });
  await startStores();
  return front;
}

function forward(
  scheme: BucketScheme,
  request: IncomingMessage,
  response: ServerResponse,
  pageKeys: number | null,
): void {
  const { method, headers, url = '' } = request;
  const added = [
    // A page size would invalidate S3's signature, and SeaweedFS has small pages anyway.
    pageKeys &&
      scheme !== 's3' &&
      /comp=list|\/o\?/.test(url) &&
      !url.includes(pageParameters[scheme]) &&
      `${pageParameters[scheme]}=${pageKeys}`,
    // fake-gcs-server takes an upload through the XML API only if its URL looks signed.
    scheme === 'gs' && method === 'PUT' && !url.includes('?') && 'X-Goog-Algorithm=GOOG4-RSA-SHA256',
  ].filter(Boolean);
  const target = {
    host: '127.0.0.1',
    port: ports[scheme],
    method,
    headers,
    path: url + added.map((one) => (url.includes('?') ? '&' : '?') + one),
  };
  const forwarded = (scheme === 'az' ? https : http).request(target, (answered) => {
    if (answered.headers.location) answered.headers.location = answered.headers.location.replace(/^http:/, 'https:');
    answered.pipe(response.writeHead(answered.statusCode as number, answered.headers));
  });
  request.pipe(forwarded.on('error', () => response.destroy()));
}

async function startStores(): Promise<void> {
  const start = (command: string): void => {
    const [program = '', ...args] = command.split(' ');
    spawn(program, args, { cwd: folder, stdio: 'ignore' }).unref();
  };
  const credentials = [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }];
  await writeFile(
    path.join(folder, 's3.json'),
    JSON.stringify({ identities: [{ name: 'thaw', credentials, actions: ['Admin'] }] }),
  );
  await mkdir(path.join(folder, 'weed'));
  start(
    'weed server -dir=weed -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32 -s3 -s3.config=s3.json',
  );
  start(
    `fake-gcs-server -scheme http -port ${ports.gs} -backend memory -log-level error -public-host ${hosts.gs} -external-url https://${hosts.gs}`,
  );
  start(
    'azurite-blob --inMemoryPersistence --silent --disableTelemetry --skipApiVersionCheck --oauth basic --cert cert.pem --key key.pem',
  );
  const s3 = new AwsClient({ ...keys, service: 's3', region: 'us-east-1', retries: 0 });
  const azure = new BlobServiceClient(`https://${hosts.az}`, new DefaultAzureCredential(), {
    retryOptions: { maxTries: 1 },
  });
  const creations = [
    async () => assert.ok((await s3.fetch(`https://${hosts.s3}/videos`, { method: 'PUT' })).ok),
    async () =>
      assert.ok(
        (await fetch(`http://127.0.0.1:${ports.gs}/storage/v1/b`, { method: 'POST', body: '{"name": "videos"}' })).ok,
      ),
    () => azure.getContainerClient('videos').create(),
  ];
  const deadline = Date.now() + 180_000;
  for (const create of creations) {
    while (
      !(await create().then(
        () => true,
        (thrown) => (Date.now() > deadline ? Promise.reject(thrown) : false),
      ))
    )
      await delay(500);
  }
}
