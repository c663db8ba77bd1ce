import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import { pageListen } from '../program/environment.ts';
import { startPageServer } from './page-server.ts';

let server: Awaited<ReturnType<typeof startPageServer>>;
let watching = 0;
before(async () => {
  server = await startPageServer({
    listen: '127.0.0.1:0',
    token: 'sesame',
    document: () => Promise.resolve('<p>the page'),
    watch(watcher) {
      watching += 1;
      if (watching > 1) return '1 other watches';
      setImmediate(() => watcher.write(Buffer.from('data: 1\n\n')));
      return null;
    },
  });
});
after(() => server.close());

async function ask(
  path: string,
  { host = 'localhost', method = 'GET', query = '?token=sesame' } = {},
): Promise<IncomingMessage> {
  const asked = request({ port: server.port, path: path + query, method, headers: { host } }).end();
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  return response;
}

it('the page server is read-only, and accepts only local host names', async () => {
  for (const host of ['localhost', `127.0.0.1:${server.port}`, '[::1]:7003']) {
    const response = await ask('/', { host });
    assert.deepEqual([response.statusCode, await text(response)], [200, '<p>the page'], host);
  }
  for (const [host, path, method, status] of [
    ['evil.example', '/', 'GET', 403],
    ['localhost.evil.example:7003', '/updates', 'GET', 403],
    ['localhost', '/', 'POST', 405],
    ['localhost', '/../events.jsonl', 'GET', 404],
  ] as const) {
    const response = await ask(path, { host, method });
    assert.equal(response.statusCode, status, `${method} ${host} ${path}`);
    assert.match(await text(response), /found.*; (expected|the page is at)/);
  }
});

it('the page server refuses a request without its token, or with a malformed host', async () => {
  for (const query of ['', '?token=', '?token=sesam', '?Token=sesame'])
    for (const path of ['/', '/updates']) assert.equal((await ask(path, { query })).resume().statusCode, 403);
  assert.equal((await ask('/', { host: '127.0.0.1@evil.example' })).resume().statusCode, 400);
});

it("the page's security headers allow only its own script, style and origin", async () => {
  const { headers } = await ask('/', { method: 'HEAD' });
  assert.match(
    String(headers['content-security-policy']),
    /^default-src 'none'; img-src data:; style-src 'sha256-[^ ]+'; script-src 'sha256-[^ ]+'; .*connect-src 'self'; frame-ancestors 'none'$/,
  );
  assert.deepEqual([headers['cache-control'], headers['x-content-type-options']], ['no-store', 'nosniff']);
  assert.deepEqual(
    ['content-type', 'x-accel-buffering', 'referrer-policy', 'cross-origin-resource-policy'].map(
      (name) => headers[name],
    ),
    ['text/html; charset=UTF-8', 'no', 'no-referrer', 'same-origin'],
  );
});

it('a HEAD request to /updates returns the event-stream headers without subscribing', async () => {
  const watchers = watching;
  const { statusCode, headers } = await ask('/updates', { method: 'HEAD' });
  assert.deepEqual([statusCode, headers['content-type'], watching], [200, 'text/event-stream', watchers]);
  assert.equal((await ask('/', { method: 'DELETE' })).resume().headers.allow, 'GET, HEAD');
});

it('/updates streams server-sent events, and returns 503 if too many clients are connected', async () => {
  const stream = await ask('/updates');
  assert.equal(stream.headers['content-type'], 'text/event-stream');
  assert.equal(String((await once(stream, 'data'))[0]), 'data: 1\n\n');
  const refused = await ask('/updates');
  assert.deepEqual([refused.statusCode, await text(refused)], [503, '1 other watches\n']);
  stream.destroy();
});

it('the page server listens on non-loopback interfaces only if explicitly allowed', () => {
  const found = (THAW_PAGE_LISTEN: string, THAW_INSECURE_PLAINTEXT = '') =>
    pageListen({ THAW_PAGE_LISTEN, THAW_INSECURE_PLAINTEXT });
  assert.deepEqual([found(''), found('[::1]:7003')], ['127.0.0.1:0', '[::1]:7003']);
  assert.equal(found('0.0.0.0:7003', '1'), '0.0.0.0:7003');
  assert.throws(() => found('0.0.0.0:7003'), {
    code: 'AccessDenied',
    message: /found 0\.0\.0\.0:7003, .*expected a loopback address/,
  });
  assert.throws(() => found('7003', '1'), { code: 'SettingInvalid', message: /expected host:port/ });
});
