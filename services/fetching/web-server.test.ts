import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { webServer } from './web-server.ts';

test('credentials follow a redirect within their server, and other headers to another server too', async (context) => {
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
  await webServer.ask(new URL('/a', first), { range: 'bytes=1-', authorization: 'token' }, context.signal);
  assert.deepEqual(seen, ['/a bytes=1- token', '/b bytes=1- token', '/c bytes=1- undefined']);
});
