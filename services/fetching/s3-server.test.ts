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
  const response = await server.ask(new URL('a.png', url), { range: 'bytes=0-1' }, context.signal);
  assert.ok(response instanceof Response);
  return { headers: (await response.json()) as Record<string, string>, remark: server.remark };
}

const keys = { accessKeyId: 'id', secretAccessKey: 'secret' };

test('a request is signed for its region, with the token of a session and without its range', async (context) => {
  const { headers, remark } = await asked(context, { ...keys, sessionToken: 'session', region: 'eu-west-1' });
  assert.match(headers.authorization ?? '', /^AWS4-HMAC-SHA256 Credential=id\/\d{8}\/eu-west-1\/s3\/aws4_request, /);
  assert.doesNotMatch(headers.authorization ?? '', /range/);
  assert.deepEqual([headers['x-amz-security-token'], headers.range, remark], ['session', 'bytes=0-1', '']);
});

test('a request without credentials is not signed, and a remark says why', async (context) => {
  const { headers, remark } = await asked(context, {});
  assert.deepEqual(
    [headers.authorization, remark],
    [undefined, 'asked without credentials, as AWS_ACCESS_KEY_ID is not set'],
  );
});

test('credentials with a line break are refused by the name of their variable', async (context) => {
  for (const [field, name] of [
    ['accessKeyId', 'AWS_ACCESS_KEY_ID'],
    ['secretAccessKey', 'AWS_SECRET_ACCESS_KEY'],
    ['sessionToken', 'AWS_SESSION_TOKEN'],
  ] as const)
    await assert.rejects(asked(context, { ...keys, [field]: 'a\nb' }), {
      code: 'SetupMissing',
      message: new RegExp(`^${name}: found a line break`),
    });
});
