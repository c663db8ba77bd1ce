import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { webServer } from './web-server.ts';

test('a redirect to another origin drops the Authorization header and keeps other headers', async (context) => {
  const seen: string[] = [];
  const serving = async (redirects: Readonly<Record<string, string>>): Promise<string> => {
    const server = createServer(({ url = '', headers }, response) => {
      seen.push(`${url} ${headers.range} ${headers.authorization}`);
      const location = redirects[url];
      response.writeHead(location ? 302 : 200, location ? { location } : {}).end();
    });
    return `http://127.0.0.1:${await listeningPort(context, server)}`;
  };
  const first = await serving({ '/a': '/b', '/b': `${await serving({})}/c` });
  await webServer.request(new URL('/a', first), { range: 'bytes=1-', authorization: 'token' }, context.signal);
  assert.deepEqual(seen, ['/a bytes=1- token', '/b bytes=1- token', '/c bytes=1- undefined']);
});

test('the HTTP client follows redirects and gives up after ten', async (context) => {
  const server = createServer(({ url = '' }, response) => {
    const [, status, next] = url.split('/');
    response.writeHead(Number(status), next ? { location: next === 'again' ? url : `/${next}` } : {}).end();
  });
  const address = `http://127.0.0.1:${await listeningPort(context, server)}`;
  const ask = async (place: string) => {
    const answer = await webServer.request(new URL(place, address), {}, context.signal);
    return answer instanceof Response ? answer.status : answer;
  };
  for (const status of [301, 302, 303, 307, 308]) assert.equal(await ask(`/${status}/200`), 200);
  assert.deepEqual([await ask('/201/200'), await ask('/302')], [201, 302]);
  assert.deepEqual(await ask('/302/again'), {
    reason: 'too many redirects (10)',
    isRetryable: false,
  });
});
