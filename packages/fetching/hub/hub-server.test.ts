import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { listeningPort } from '../../../test/support/loopback-proxy.ts';
import { openHub } from './hub-server.ts';

const name = { repository: 'owner/net', revision: 'main' };

/** Asks twice at a hub that refuses every token with these words, and is busy for everybody else. */
async function askedTwice(context: TestContext, words: string, token?: string) {
  const askers: string[] = [];
  const server = createServer(({ headers: { authorization } }, response) => {
    askers.push(authorization ?? 'nobody');
    response.writeHead(authorization ? 401 : 503, { 'x-error-message': words }).end();
  });
  const endpoint = `http://127.0.0.1:${await listeningPort(context, server)}`;
  const folder = await folderWith(context, { token: 'login' });
  const hub = await openHub(name, { endpoint, token, tokenFile: `${folder}/token` });
  await hub.request(new URL(endpoint), {}, context.signal);
  const response = await hub.request(new URL(endpoint), {}, context.signal);
  assert.ok(response instanceof Response);
  return { askers, reason: (await hub.refusal(response)).reason };
}

test('a token from `hf auth login` is no longer sent after the Hub rejects it', async (context) => {
  assert.deepEqual(await askedTwice(context, 'Invalid credentials'), {
    askers: ['Bearer login', 'nobody', 'nobody'],
    reason: 'the Hub returned 503 Service Unavailable',
  });
});

test('the Hub client does not fall back to anonymous access if HF_TOKEN is rejected', async (context) => {
  assert.deepEqual((await askedTwice(context, 'Invalid credentials', 'own')).askers, ['Bearer own', 'Bearer own']);
  assert.deepEqual((await askedTwice(context, 'Repository not found')).askers, ['Bearer login', 'Bearer login']);
});

test('a Hub access token with a line break is rejected, except in offline mode', async () => {
  assert.equal((await openHub(name, { token: 'a\nb', isOffline: true })).isOffline, true);
  await assert.rejects(openHub(name, { token: 'a\nb' }), { code: 'SettingInvalid' });
});
