import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import { listeningPort } from '../../../test/support/loopback-proxy.ts';
import { commitOf, filesOf, HubUnreachable } from './hub-listing.ts';
import { openHub } from './hub-server.ts';

const name = { repository: 'owner/net', revision: 'v1' };
const [commit, blob, sha256] = ['a'.repeat(40), 'b'.repeat(40), 'c'.repeat(64)];

/**
 * A fake Hub with these responses under the model's URL. A number is a status, a string a redirect, and other paths are
 * 404.
 */
async function hubWith(context: TestContext, answers: Readonly<Record<string, object | number | string>>) {
  const server = createServer(({ url = '' }, response) => {
    const answer = answers[url.replace('/api/models/owner/net', '')] ?? 404;
    if (typeof answer === 'number') response.writeHead(answer).end();
    else if (typeof answer === 'string') response.writeHead(302, { location: answer }).end();
    else response.end(JSON.stringify(answer));
  });
  return openHub(name, { endpoint: `http://127.0.0.1:${await listeningPort(context, server)}` });
}

const file = (path: string) => ({ type: 'file', path, size: 3, oid: blob });

test("a model card's license is read if it is a string, and is otherwise null", async (context) => {
  for (const [cardData, licence] of [
    [{ license: 'mit' }, 'mit'],
    [{ license: ['mit'] }, null],
    [null, null],
  ]) {
    const hub = await hubWith(context, { '/revision/v1': { sha: commit, cardData } });
    assert.deepEqual(await commitOf(hub, name), { commit, licence });
  }
});

test('a missing model and a missing revision give different errors, even if a mirror returns only 404', async (context) => {
  await assert.rejects(commitOf(await hubWith(context, { '': {} }), name), /owner\/net has no revision "v1"/);
  await assert.rejects(commitOf(await hubWith(context, {}), name), /owner\/net does not exist/);
  const forbidden = await hubWith(context, { '': {}, '/revision/v1': 403 });
  await assert.rejects(commitOf(forbidden, name), /denied .* owner\/net/);
});

test('a response that is not from a Hub causes an error that mentions HF_ENDPOINT', async (context) => {
  await assert.rejects(commitOf(await hubWith(context, { '/revision/v1': { sha: 'v1' } }), name), {
    code: 'SourceNotFound',
    message: /127\.0\.0\.1:\d+ .*HF_ENDPOINT$/,
  });
});

test('a Hub file listing covers the repository root and the folder of the requested file', async (context) => {
  const hub = await hubWith(context, {
    [`/tree/${commit}`]: [file('config.json'), { type: 'directory', path: 'onnx', oid: blob }],
    [`/tree/${commit}/onnx`]: [{ ...file('onnx/a.onnx'), lfs: { oid: sha256 } }],
  });
  const top = { name: 'config.json', bytes: 3, sha256: null, blob };
  assert.deepEqual(await filesOf(hub, { ...name, file: 'onnx/a.onnx' }, commit), [
    top,
    { ...top, name: 'onnx/a.onnx', sha256 },
  ]);
  assert.deepEqual(await filesOf(hub, { ...name, file: 'other/a.onnx' }, commit), [top]);
});

test('listing the files of a Hub model fails with an access error if the server returns 403', async (context) => {
  const forbidden = await hubWith(context, { [`/tree/${commit}`]: 403, '/tree/v1': [file('config.json')] });
  await assert.rejects(filesOf(forbidden, name, commit), /denied .* owner\/net/);
  await assert.rejects(filesOf(await hubWith(context, {}), name, commit), /owner\/net does not exist/);
});

test('a Hub subfolder can be listed even if the server does not accept a commit hash for it', async (context) => {
  const namesWith = async (folder: object | number) => {
    const hub = await hubWith(context, { [`/tree/${commit}`]: [], '/tree/v1/onnx': folder });
    return (await filesOf(hub, { ...name, file: 'onnx/a.onnx' }, commit)).map((listed) => listed.name);
  };
  assert.deepEqual(await namesWith([file('onnx/a.onnx')]), ['onnx/a.onnx']);
  await assert.rejects(namesWith(403), /denied .* owner\/net/);
});

test('a busy or endlessly redirecting Hub is reported as unreachable', async (context) => {
  for (const [answer, reason] of [
    [503, 'the Hub returned 503 Service Unavailable'],
    ['v1', 'too many redirects (10)'],
  ] as const) {
    const hub = await hubWith(context, { '/revision/v1': answer });
    const thrown = await commitOf(hub, name, { triesMax: 1 }).catch((error: unknown) => error);
    assert.ok(thrown instanceof HubUnreachable);
    assert.equal(thrown.message, `${hub.endpoint}: ${reason}`);
  }
});

test('a Hub model is reported as gated if the Hub hides the checksums of its files', async (context) => {
  const hub = await hubWith(context, { [`/tree/${commit}`]: [{ ...file('a'), lfs: { oid: '*'.repeat(64) } }] });
  await assert.rejects(filesOf(hub, name, commit), {
    code: 'SourceNotFound',
    message: /owner\/net is gated.*HF_TOKEN/,
  });
});
