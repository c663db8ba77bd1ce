// A shell script replaces `thaw serve` and prints the URL of the test's own server.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { withoutPauses } from '@thaw/cli/testing/scripted-processes.ts';
import { writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { serveHttp } from '../../test/support/loopback-server.ts';
import { shellPrograms } from '../setup/testing/shell-programs.ts';
import { load, predict } from './model.ts';

/** An HTTP status and response body, or null to drop the connection. */
type Reply = readonly [number, object] | null;

const version = '[ "$1" != --version ] || { echo v20.19.0; exit; }';

async function aServer(context: TestContext, reply: (body: string, type: string) => Reply) {
  const host = await serveHttp(context, async (request, response) => {
    const isUnlabeled = request.method === 'POST' && request.url === '/predict';
    const answer = isUnlabeled ? reply(await text(request), request.headers['content-type'] ?? '') : null;
    if (answer) response.writeHead(answer[0]).end(JSON.stringify(answer[1]));
    else request.socket.destroy();
  });
  const first = JSON.stringify({ url: `http://${host}/`, task: 'any' });
  const node = `${version}\ntrap ': > ended; exit 0' INT\necho '${first}'\nread -r _`;
  const { folder, PATH, calls } = await shellPrograms(context, { node });
  return { options: { cwd: folder, env: { PATH } }, calls, isEnded: () => existsSync(path.join(folder, 'ended')) };
}

async function aModel(context: TestContext, reply: Parameters<typeof aServer>[1]) {
  const server = await aServer(context, reply);
  const model = await load('out/a', { ...server.options, bodyMegabytes: 5 });
  context.after(() => model.close());
  return { ...server, model };
}

test('predict sends files and buffers to the model server as raw bytes, and texts as JSON', async (context) => {
  const { model, options, calls } = await aModel(context, (body, type) => [200, { body, type }]);
  assert.equal(model.task, 'any');
  assert.match((await calls()).at(-1) ?? '', / serve out\/a --listen 127\.0\.0\.1:0 --json --body-megabytes 5$/);
  await writeFiles(options.cwd, { 'a.png': 'picture' });
  assert.deepEqual(await model.predictAll(['a.png', Buffer.from('some bytes').subarray(5), { text: 'words' }]), [
    { body: 'picture', type: 'application/octet-stream' },
    { body: 'bytes', type: 'application/octet-stream' },
    { body: '{"text":"words"}', type: 'application/json' },
  ]);
  await assert.rejects(model.predict('b.png'), { code: 'SourceNotFound', message: /^b\.png: cannot be read/ });
});

test('predict returns an error result on HTTP 422, retries on 503, and throws on 413 or 500', async (context) => {
  const replies: Reply[] = [
    [422, { error: 'no picture' }],
    [503, {}],
    [200, { label: 'cat' }],
    [413, { code: 'DataInvalid', error: 'too large' }],
    [500, { code: 'toString' }],
  ];
  const { model } = await aModel(context, () => replies.shift() ?? null);
  const pauses = withoutPauses(context);
  const ask = () => model.predict({ text: '' });
  assert.deepEqual([await ask(), await ask()], [{ error: 'no picture' }, { label: 'cat' }]);
  assert.deepEqual(pauses, [250]);
  await assert.rejects(ask(), { code: 'DataInvalid', message: 'too large' });
  await assert.rejects(ask(), { code: 'Internal', message: /prediction failed/ });
  await model.close();
  await assert.rejects(ask(), { code: 'Cancelled', message: 'the model was closed' });
});

test('predict returns predictions in input order, even across several batches', async (context) => {
  const { options, isEnded, calls } = await aServer(context, (body) => [200, JSON.parse(body)]);
  const samples = Array.from({ length: 33 }, (_, i) => ({ text: String(i) }));
  assert.deepEqual(await predict('out/a', samples, options), samples);
  assert.ok(isEnded());
  assert.match((await calls()).at(-1) ?? '', / --json$/, 'the largest sample is left to the command');
});

test('loading a model through the API throws if the model server exits before it is ready', async (context) => {
  const { PATH } = await shellPrograms(context, { node: version });
  await assert.rejects(load('out/a', { env: { PATH } }), {
    code: 'Internal',
    message: /^out\/a: .*exited before/,
  });
});

test('predict throws with the socket error if a running server drops the connection', async (context) => {
  const { model } = await aModel(context, () => null);
  withoutPauses(context);
  const message = /: (other side closed|.*ECONNRESET)$/;
  await assert.rejects(model.predict({ text: '' }), { code: 'Internal', message });
});

test("loading a model through the API throws the model server's own error if that server fails to start", async (context) => {
  const node = `${version}\necho 'error [SourceNotFound] no report' >&2\nexit 1`;
  const { PATH } = await shellPrograms(context, { node });
  await assert.rejects(load('out/a', { env: { PATH } }), { code: 'SourceNotFound', message: 'no report' });
});

test('predict passes "gpus: 0" to the model server as --gpus 0', async (context) => {
  const { options, calls } = await aServer(context, () => [200, {}]);
  await predict('out/a', [], { ...options, gpus: 0 });
  assert.match((await calls()).at(-1) ?? '', / --gpus 0$/);
});
