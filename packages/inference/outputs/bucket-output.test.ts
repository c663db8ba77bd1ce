import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { bucketOutput } from './bucket-output.ts';

/** Opens an output in a bucket with Object Lock, which answers every write with `code` if that is given. */
async function openLocked(context: TestContext, code?: string) {
  const host = await serveHttp(context, async (request, response) => {
    if (request.method !== 'PUT')
      return response.end('<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>');
    const isSigned = request.headers.authorization?.includes('SignedHeaders=content-md5');
    const isIntact = request.headers['content-md5'] === hash('md5', await buffer(request), 'base64');
    const error = code ?? (isSigned && isIntact ? null : 'InvalidRequest');
    return error ? response.writeHead(400).end(`<Error><Code>${error}</Code></Error>`) : response.end();
  });
  const s3 = { endpoint: `http://${host}`, accessKeyId: 'test', secretAccessKey: 'test' };
  const request = { target: 's3://data/a.csv', option: '--csv', activity: 'writing' };
  return bucketOutput({ world: { s3 }, onUnfinished: () => undefined } as never, request);
}

it('an output and its journal are written with signed checksums', async (context) => {
  await (await openLocked(context)).write({ name: 'a.csv', chunks: ['a', 'b'] });
});

for (const [code, message] of [
  ['AccessDenied', /s3:PutObject/],
  ['ExpiredToken', /^(?!.*PutObject).*AWS_SESSION_TOKEN/],
  ['InvalidRequest', /InvalidRequest$/],
] as const) {
  it(`a write that gets ${code} has the advice for that error`, (context) =>
    assert.rejects(openLocked(context, code), { code: 'StorageFailed', message }));
}
