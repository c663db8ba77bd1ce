import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { test } from 'node:test';
import { instantRetries } from '@thaw/common/testing/instant-retries.ts';
import { serveHttp } from '../../test/support/loopback-server.ts';
import { readRemote } from './read-remote.ts';
import { bucketRoot } from './remote-root.ts';

const hangingUp: RequestListener = ({ socket }) => socket.destroy();
const refusing =
  (status: number, code?: string): RequestListener =>
  (_, response) =>
    response.writeHead(status).end(code && `<Error><Code>${code}</Code></Error>`);

for (const [what, fault, when, expected] of [
  ['an outage of an endpoint that has never responded', hangingUp, 'new', 'SourceNotFound'],
  ["a proxy's 503 for an unknown host", refusing(503), 'new', 'SourceNotFound'],
  ['SlowDown from the first request on', refusing(503, 'SlowDown'), 'new', 'read'],
  ['an outage of an endpoint that has responded before', hangingUp, 'later', 'read'],
  ['an outage at the start of a resumed run', hangingUp, 'resumed', 'read'],
  ['SlowDown for an optional file', refusing(503, 'SlowDown'), 'optional', 'SourceNotFound'],
  ['AccessDenied', refusing(403, 'AccessDenied'), 'resumed', 'SourceNotFound'],
  ['an expired token that cannot be renewed', refusing(400, 'ExpiredToken'), 'resumed', 'SourceNotFound'],
] as const) {
  test(`an S3 read ${expected === 'read' ? 'waits out' : 'does not wait out'} ${what}`, async (context) => {
    const { deadline, timing, seconds } = instantRetries();
    const host = await serveHttp(context, (request, response) =>
      request.url === '/data/healthy' || seconds() >= 300 ? response.end('read') : fault(request, response),
    );
    const outages = { deadline, timing, isEndpointConfirmed: when === 'resumed' };
    const root = bucketRoot('s3://data', 'data', { endpoint: `http://${host}`, outages });
    const read = (name: string) =>
      readRemote(root.fileAt(name), 'data', { bytesMax: 9, isOptional: when === 'optional' });
    if (when === 'later') await read('healthy');
    assert.equal(
      await read('a').then(
        ({ bytes }) => String(bytes),
        ({ code }) => code,
      ),
      expected,
    );
  });
}
