// AWS' own package with files, programs and servers of this test. Nothing here may ask a metadata address: instance
// metadata is switched off but where it is a server on loopback.

import assert from 'node:assert/strict';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import path from 'node:path';
import { afterEach, beforeEach, it, type TestContext } from 'node:test';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { serveHttp } from '../../test/support/loopback-server.ts';
import { readRemote } from './read-remote.ts';
import { bucketRoot } from './remote-root.ts';
import { type FoundKeys, keyFinder, limitInstanceRole, mayQueryMetadata } from './s3-keys.ts';
import { s3Bucket } from './s3-server.ts';
import { writeObject } from './write-object.ts';

const before = { ...process.env };
const secretAccessKey = 'hunter2';

/** Files of a home of its own for each test: the package remembers what it has read. */
async function withHome(context: TestContext, { config = '', credentials = '' }, more: NodeJS.ProcessEnv = {}) {
  const home = await temporaryFolder(context);
  await mkdir(path.join(home, '.aws'));
  await writeFile(path.join(home, '.aws', 'config'), config);
  await writeFile(path.join(home, '.aws', 'credentials'), credentials);
  const files = {
    HOME: home,
    AWS_CONFIG_FILE: path.join(home, '.aws', 'config'),
    AWS_SHARED_CREDENTIALS_FILE: path.join(home, '.aws', 'credentials'),
  };
  Object.assign(process.env, files, more);
}

beforeEach(() => {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  process.env.AWS_EC2_METADATA_DISABLED = 'true';
});
afterEach(() => {
  for (const name of Object.keys(process.env)) if (!(name in before)) delete process.env[name];
  Object.assign(process.env, before);
});

const find = (): Promise<FoundKeys> => keyFinder(process.env)();
const keyOf = async (): Promise<string | undefined> => (await find()).keys?.accessKeyId;

it('AWS credentials come from the default profile, or from the profile in AWS_PROFILE', async (context) => {
  const profile = (name: string, id: string) =>
    `[${name}]\naws_access_key_id = ${id}\naws_secret_access_key = ${secretAccessKey}\n`;
  const credentials = profile('default', 'AKIADEFAULT') + profile('work', 'AKIAWORK');
  await withHome(context, { credentials });
  assert.equal(await keyOf(), 'AKIADEFAULT');
  process.env.AWS_PROFILE = 'work';
  assert.equal(await keyOf(), 'AKIAWORK');
});

it('AWS credentials come from a credential_process, whose output never appears in errors', async (context) => {
  const said = JSON.stringify({ Version: 1, AccessKeyId: 'AKIAPROCESS', SecretAccessKey: secretAccessKey });
  const program = path.join(await temporaryFolder(context), 'say.json');
  await writeFile(program, said);
  const failing = `sh -c "echo ${secretAccessKey} >&2; exit 1"`;
  const config = `[default]\ncredential_process = cat ${program}\n[profile bad]\ncredential_process = ${failing}\n`;
  await withHome(context, { config });
  assert.equal(await keyOf(), 'AKIAPROCESS');
  process.env.AWS_PROFILE = 'bad';
  assert.deepEqual(await find(), {
    keys: null,
    reason: 'AWS_PROFILE=bad: Could not load credentials from any providers',
  });
});

/** Answers every GET of a path that ends with a key of `answers`. */
async function metadata(context: TestContext, answers: Readonly<Record<string, string>>) {
  const asked: string[] = [];
  const host = await serveHttp(context, ({ method, url = '' }: IncomingMessage, response) => {
    asked.push(`${method} ${url}`);
    const [, answer] = Object.entries(answers).find(([end]) => url.endsWith(end)) ?? [];
    response.writeHead(answer === undefined ? 404 : 200, { 'content-type': 'application/json' }).end(answer);
  });
  return { url: `http://${host}`, asked };
}

const expiring = (AccessKeyId: string): string =>
  JSON.stringify({
    Code: 'Success',
    AccessKeyId,
    SecretAccessKey: secretAccessKey,
    Token: 'session',
    Expiration: new Date(Date.now() + 3_600_000).toISOString(),
  });

it('AWS credentials come from a configured container or instance metadata endpoint', async (context) => {
  const { url, asked } = await metadata(context, {
    '/container': expiring('ASIACONTAINER'),
    '/latest/api/token': 'token',
    '/security-credentials/': 'role',
    '/security-credentials/role': expiring('ASIAINSTANCE'),
  });
  await withHome(context, {}, { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/container` });
  assert.equal(await keyOf(), 'ASIACONTAINER');
  await withHome(context, {}, { AWS_EC2_METADATA_SERVICE_ENDPOINT: url, AWS_EC2_METADATA_DISABLED: 'false' });
  delete process.env.AWS_CONTAINER_CREDENTIALS_FULL_URI;
  assert.deepEqual(await find(), { keys: { accessKeyId: 'ASIAINSTANCE', secretAccessKey, sessionToken: 'session' } });
  assert.ok(asked.includes('PUT /latest/api/token'), asked.join());
});

it('a failed renewal of AWS credentials is retried the next time they are needed', async (context) => {
  const folder = await temporaryFolder(context);
  const program = path.join(folder, 'say.json');
  const say = (AccessKeyId: string, milliseconds: number): Promise<void> => {
    const Expiration = new Date(Date.now() + milliseconds).toISOString();
    return writeFile(
      program,
      JSON.stringify({ Version: 1, AccessKeyId, SecretAccessKey: secretAccessKey, Expiration }),
    );
  };
  await withHome(context, {
    config: `[default]\ncredential_process = cat ${program}\n`,
  });
  // On a slow machine the first keys would expire before they are found.
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  await say('ASIAFIRST', 200);
  const finding = keyFinder(process.env);
  assert.equal((await finding()).keys?.accessKeyId, 'ASIAFIRST');
  await rm(program);
  context.mock.timers.tick(201);
  await assert.rejects(finding(), /cannot be renewed/);
  await say('ASIASECOND', 3_600_000);
  assert.deepEqual(
    (await Promise.all([finding(), finding()])).map(({ keys }) => keys?.accessKeyId),
    ['ASIASECOND', 'ASIASECOND'],
  );
});

async function readPrivate(context: TestContext, onPause: () => Promise<unknown>): Promise<string> {
  return String((await readRemote(await privateFile(context, onPause), 'data', { bytesMax: 9 })).bytes);
}

/** A file in a bucket that accepts only the key ASIANEW, in a resumed run. `onPause` runs between the tries. */
async function privateFile(context: TestContext, onPause: () => Promise<unknown>) {
  const host = await serveHttp(context, ({ headers: { authorization } }, response) => {
    if (authorization?.includes('ASIANEW')) response.end('read');
    else if (authorization) response.writeHead(400).end('<Error><Code>ExpiredToken</Code></Error>');
    else response.writeHead(403).end();
  });
  const { deadline, timing } = instantRetries();
  deadline.retrySeconds = 1;
  const pause = (milliseconds: number) => timing.pause(milliseconds).then(onPause);
  const outages = { deadline, timing: { ...timing, pause }, isEndpointConfirmed: true };
  const root = bucketRoot('s3://data', 'data', { endpoint: `http://${host}`, variables: process.env, outages });
  return root.fileAt('a');
}

it('a read from a private bucket succeeds once an initially unavailable credential service recovers', async (context) => {
  const answers = {};
  const { url } = await metadata(context, answers);
  await withHome(context, {}, { AWS_EC2_METADATA_SERVICE_ENDPOINT: url, AWS_EC2_METADATA_DISABLED: 'false' });
  const recovered = { '/token': 'token', '/security-credentials/': 'role', '/role': expiring('ASIANEW') };
  assert.equal(await readPrivate(context, async () => Object.assign(answers, recovered)), 'read');
});

const stsCredentials = (): string =>
  `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>ASIANEW</AccessKeyId>
  <SecretAccessKey>${secretAccessKey}</SecretAccessKey><SessionToken>session</SessionToken>
  <Expiration>${new Date(Date.now() + 3_600_000).toISOString()}</Expiration>
  </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;

for (const [service, fault] of [
  ['STS', 'responds with 503'],
  ['STS', 'hangs up'],
  ['STS', 'is silent'],
  ['the Pod Identity agent', 'hangs up'],
] as const) {
  it(`a read from a private bucket is retried while ${service} ${fault}`, { timeout: 45_000 }, async (context) => {
    let isUp = false;
    const host = await serveHttp(context, ({ socket }, response) => {
      if (isUp) response.end(service === 'STS' ? stsCredentials() : expiring('ASIANEW'));
      else if (fault === 'hangs up') socket.destroy();
      else if (fault === 'responds with 503') response.writeHead(503).end();
    });
    const token = path.join(await temporaryFolder(context), 'token');
    await writeFile(token, 'token');
    const webIdentity = {
      AWS_ENDPOINT_URL_STS: `http://${host}`,
      AWS_MAX_ATTEMPTS: '1',
      AWS_REGION: 'us-east-1',
      AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/thaw',
      AWS_WEB_IDENTITY_TOKEN_FILE: token,
    };
    const agent = { AWS_CONTAINER_CREDENTIALS_FULL_URI: `http://${host}/v1/credentials` };
    await withHome(context, {}, service === 'STS' ? webIdentity : agent);
    const recover = async (): Promise<void> => {
      isUp = true;
    };
    assert.equal(await readPrivate(context, recover), 'read');
  });
}

it('a URL is still presigned correctly if the AWS credential service is briefly unavailable', async (context) => {
  const answers = {};
  const { url } = await metadata(context, answers);
  await withHome(context, {}, { AWS_EC2_METADATA_SERVICE_ENDPOINT: url, AWS_EC2_METADATA_DISABLED: 'false' });
  const recovered = { '/token': 'token', '/security-credentials/': 'role', '/role': expiring('ASIANEW') };
  const file = await privateFile(context, async () => Object.assign(answers, recovered));
  assert.match((await file.server.readable(file.url, 60)).search, /Credential=ASIANEW/);
});

it('an S3 read with expired credentials succeeds once the credentials file is updated', async (context) => {
  const profile = (id: string) => `[default]\naws_access_key_id = ${id}\naws_secret_access_key = ${secretAccessKey}\n`;
  await withHome(context, { credentials: profile('ASIAOLD') });
  const renew = () => writeFile(`${process.env.AWS_SHARED_CREDENTIALS_FILE}`, profile('ASIANEW'));
  assert.equal(await readPrivate(context, renew), 'read');
});

it('an S3 write with expired credentials succeeds once the credentials file is updated', async (context) => {
  const profile = (id: string) => `[default]\naws_access_key_id = ${id}\naws_secret_access_key = ${secretAccessKey}\n`;
  await withHome(context, { credentials: profile('ASIAOLD') });
  const host = await serveHttp(context, async ({ headers }, response) => {
    if (headers.authorization?.includes('ASIANEW')) return response.end();
    await writeFile(`${process.env.AWS_SHARED_CREDENTIALS_FILE}`, profile('ASIANEW'));
    return response.writeHead(400).end('<Error><Code>ExpiredToken</Code></Error>');
  });
  await writeObject(
    bucketRoot('s3://data', 'out', { endpoint: `http://${host}`, variables: process.env }),
    'a',
    ['a'],
    'out',
  );
});

it('a read from a private bucket fails without retries if no credentials are configured', async (context) => {
  await withHome(context, {});
  await assert.rejects(
    readPrivate(context, () => assert.fail('a retry')),
    { code: 'SourceNotFound' },
  );
});

it('a failed search for AWS credentials reports why none were found', async (context) => {
  await withHome(context, {});
  assert.deepEqual(await find(), { keys: null, reason: 'Could not load credentials from any providers' });
});

it('the search for AWS credentials is not repeated after it has found none', async (context) => {
  const log = path.join(await temporaryFolder(context), 'log');
  await withHome(context, { config: `[default]\ncredential_process = printf . >> ${log}\n` });
  const finding = keyFinder(process.env);
  assert.equal((await finding()).keys, null);
  await rm(log);
  assert.equal((await finding()).keys, null);
  await assert.rejects(readFile(log), { code: 'ENOENT' });
});

it("S3 URLs are signed with a profile's credentials, unless environment variables provide some", async (context) => {
  await withHome(context, {
    credentials: `[default]\naws_access_key_id = AKIAPROFILE\naws_secret_access_key = ${secretAccessKey}\n`,
  });
  context.mock.method(globalThis, 'fetch', async () => new Response('x'));
  const signer = async (keys: object) => {
    const { server, url } = s3Bucket('photos', { ...keys, variables: process.env });
    return (await server.readable(url, 60)).searchParams.get('X-Amz-Credential')?.split('/')[0];
  };
  assert.deepEqual(
    [await signer({}), await signer({ accessKeyId: 'AKIAOWN', secretAccessKey })],
    ['AKIAPROFILE', 'AKIAOWN'],
  );
});

it('AWS credentials are requested from instance metadata only on EC2 or with a configured endpoint', async (context) => {
  const machine = async (files: Readonly<Record<string, string>>): Promise<string> => {
    const folder = await temporaryFolder(context);
    for (const [name, text] of Object.entries(files)) await writeFile(path.join(folder, name), `${text}\n`);
    return folder;
  };
  const laptop = await machine({
    sys_vendor: 'LENOVO',
    board_asset_tag: 'Not Available',
    chassis_asset_tag: 'No Asset',
    bios_version: 'N2CET63W (1.46 )',
  });
  const nitro = await machine({ sys_vendor: 'Amazon EC2', board_asset_tag: 'i-0123456789abcdef0' });
  const xen = await machine({ sys_vendor: 'Xen', bios_version: '4.11.amazon', chassis_asset_tag: '' });
  const endpoint = { AWS_EC2_METADATA_SERVICE_ENDPOINT: 'http://127.0.0.1:1338' };
  const off = { AWS_EC2_METADATA_DISABLED: 'true' };
  for (const [variables, folder, may] of [
    [{}, laptop, false],
    [{}, path.join(laptop, 'none'), false],
    [endpoint, laptop, true],
    [{}, nitro, true],
    [{}, xen, true],
    [off, nitro, false],
    [{ ...off, ...endpoint }, nitro, false],
  ] as const) {
    assert.equal(await mayQueryMetadata(variables, folder), may, `${JSON.stringify(variables)} ${folder}`);
  }
  const variables: NodeJS.ProcessEnv = {};
  await limitInstanceRole(variables, laptop);
  assert.deepEqual(variables, { ...off, AWS_EC2_METADATA_SERVICE_ENDPOINT: 'http://127.0.0.1:1' });
});
