import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { s3Bucket } from './s3-server.ts';

/** Asks for an object, and returns the headers that have arrived. */
async function asked(context: TestContext, environment: S3Environment) {
  const echo = createServer(({ headers }, response) => response.end(JSON.stringify(headers)));
  const endpoint = `http://127.0.0.1:${await listeningPort(context, echo)}`;
  const { server, url } = s3Bucket('photos', { ...environment, endpoint });
  const response = await server.request(new URL('a.png', url), { range: 'bytes=0-1' }, context.signal);
  assert.ok(response instanceof Response);
  return { headers: (await response.json()) as Record<string, string>, remark: server.remark };
}

const keys = { accessKeyId: 'id', secretAccessKey: 'secret' };

test('an S3 request is signed for the configured region and carries the session token', async (context) => {
  const { headers, remark } = await asked(context, { ...keys, sessionToken: 'session', region: 'eu-west-1' });
  assert.match(headers.authorization ?? '', /^AWS4-HMAC-SHA256 Credential=id\/\d{8}\/eu-west-1\/s3\/aws4_request, /);
  assert.doesNotMatch(headers.authorization ?? '', /range/);
  assert.deepEqual([headers['x-amz-security-token'], headers.range, remark], ['session', 'bytes=0-1', '']);
});

test('an S3 request is sent unsigned if there are no credentials', async (context) => {
  const { headers, remark } = await asked(context, {});
  assert.equal(headers.authorization, undefined);
  assert.match(remark, /without credentials.*AWS_ACCESS_KEY_ID/);
});

test('credentials with a line break cause an error that names their variable', async (context) => {
  for (const [field, name] of [
    ['accessKeyId', 'AWS_ACCESS_KEY_ID'],
    ['secretAccessKey', 'AWS_SECRET_ACCESS_KEY'],
    ['sessionToken', 'AWS_SESSION_TOKEN'],
  ] as const)
    await assert.rejects(asked(context, { ...keys, [field]: 'a\nb' }), {
      code: 'SettingInvalid',
      message: new RegExp(`^${name}: found a line break`),
    });
});

test('no URL is presigned with credentials that contain a line break', async () => {
  const { server, url } = s3Bucket('photos', { ...keys, sessionToken: 'a\nb' });
  await assert.rejects(server.readable(url, 60), { code: 'SettingInvalid' });
});

/** Replaces fetch with a server that denies everything and names this region. Returns the requested URLs. */
function sendingOnTo(context: TestContext, region: string): string[] {
  const addresses: string[] = [];
  context.mock.method(globalThis, 'fetch', async (url: URL) => {
    addresses.push(url.href);
    return new Response(null, { status: 400, headers: { 'x-amz-bucket-region': region } });
  });
  return addresses;
}

test("after a redirect to a bucket's AWS region, later requests go directly to that region", async (context) => {
  const addresses = sendingOnTo(context, 'eu-west-1');
  const { server, url } = s3Bucket('photos', keys);
  for (const name of ['a.png', 'b.png']) await server.request(new URL(name, url), {}, context.signal);
  const home = 'https://photos.s3.eu-west-1.amazonaws.com';
  assert.deepEqual(addresses, [`${url}a.png`, `${home}/a.png`, `${home}/b.png`]);
  const { origin, searchParams } = await server.readable(new URL('a.png', url), 60);
  assert.deepEqual([origin, searchParams.get('X-Amz-Credential')?.split('/')[2]], [home, 'eu-west-1']);
});

test('a request to a custom endpoint is never redirected to AWS', async (context) => {
  const addresses = sendingOnTo(context, 'eu-west-1');
  const { server, url } = s3Bucket('photos', { ...keys, endpoint: 'http://minio.invalid' });
  await server.request(url, {}, context.signal);
  assert.deepEqual(addresses, ['http://minio.invalid/photos/']);
});

test('a NoSuchBucket error names the bucket', async () => {
  const endpoint = 'http://minio.invalid';
  const { reason } = await s3Bucket('photos', { endpoint }).server.refusal(
    new Response('<Code>NoSuchBucket</Code>', { status: 404 }),
  );
  assert.match(reason, /404 NoSuchBucket: .*photos/);
});

test('an aborted S3 request fails with the abort reason', async (context) => {
  const endpoint = `http://127.0.0.1:${await listeningPort(context, createServer())}`;
  const { server, url } = s3Bucket('photos', { endpoint });
  await assert.rejects(server.request(url, {}, AbortSignal.abort(new Error('nothing came'))), {
    message: 'nothing came',
  });
});

for (const [region, host] of [
  ['us-east-1', 's3.us-east-1.amazonaws.com'],
  ['us-gov-west-1', 's3.us-gov-west-1.amazonaws.com'],
  ['cn-north-1', 's3.cn-north-1.amazonaws.com.cn'],
  ['eusc-de-east-1', 's3.eusc-de-east-1.amazonaws.eu'],
  ['eu-isoe-west-1', 's3.eu-isoe-west-1.cloud.adc-e.uk'],
  ['us-iso-east-1', 's3.us-iso-east-1.c2s.ic.gov'],
  ['us-isob-east-1', 's3.us-isob-east-1.sc2s.sgov.gov'],
  ['us-isof-south-1', 's3.us-isof-south-1.csp.hci.ic.gov'],
] as const) {
  test(`a bucket in ${region} uses the host ${host}`, () => {
    assert.equal(s3Bucket('models', { region }).url.href, `https://models.${host}/`);
  });
}

for (const [what, endpoint, host, error] of [
  ['in another region', undefined, 'photos.s3.eu-west-1.amazonaws.com', '<Region>eu-west-1</Region>'],
  [
    'that refuses path-style URLs',
    'https://store.invalid',
    'photos.store.invalid',
    '<Code>SecondLevelDomainForbidden</Code>',
  ],
] as const) {
  const open = (context: TestContext) => {
    const respond = async (url: URL) => (url.host === host ? new Response('x') : new Response(error, { status: 400 }));
    return {
      ...s3Bucket('photos', { ...keys, endpoint }),
      sent: context.mock.method(globalThis, 'fetch', respond).mock,
    };
  };

  test(`concurrent first requests to a bucket ${what} all succeed`, async (context) => {
    const { server, url } = open(context);
    const responses = await Promise.all(
      [...'abcd'].map((key) => server.request(new URL(key, url), {}, context.signal)),
    );
    assert.deepEqual(
      responses.map((response) => (response as Response).status),
      [200, 200, 200, 200],
    );
  });

  test(`the first presigned URLs of a bucket ${what} have the right host, after one search`, async (context) => {
    const { server, url, sent } = open(context);
    const signed = await Promise.all([server.readable(new URL('a', url), 60), server.writable(new URL('b', url), 60)]);
    assert.deepEqual(
      signed.map((one) => one.host + one.pathname),
      [`${host}/a`, `${host}/b`],
    );
    await server.readable(url, 60);
    assert.equal(sent.callCount(), 2);
  });
}

test('the addressing style follows AWS_S3_ADDRESSING_STYLE, or else the endpoint', () => {
  const urlOf = (endpoint: string, addressingStyle?: string) =>
    s3Bucket('photos', { endpoint, addressingStyle }).url.href;
  assert.equal(urlOf('https://cwobject.com'), 'https://photos.cwobject.com/');
  assert.equal(urlOf('https://cwobject.com', 'path'), 'https://cwobject.com/photos/');
  assert.equal(urlOf('http://store.invalid:9000', 'virtual'), 'http://photos.store.invalid:9000/');
  assert.throws(() => urlOf('http://store.invalid', 'dns'), { code: 'SettingInvalid' });
});

test('a directory bucket is rejected by its name', () => {
  assert.throws(() => s3Bucket('clips--use1-az4--x-s3', {}), { code: 'NotSupported', message: /directory bucket/ });
});
