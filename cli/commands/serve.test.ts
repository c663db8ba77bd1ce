import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cp, rename, symlink } from 'node:fs/promises';
import path from 'node:path';
import { after, it, type TestContext } from 'node:test';
import type { TrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { parseAllDocuments } from 'yaml';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { fakeCluster } from '../cluster/testing/fake-cluster.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { noOpenShift } from '../testing/fake-kubectl.ts';
import { type ModelScript, scriptedModels, withoutPauses } from '../testing/scripted-processes.ts';
import { writeTextResult } from '../testing/text-results.ts';
import { requestExample, serveCommand } from './serve.ts';

const folder = await temporaryFolder({ after });
await writeTinyResult(folder, { formats: ['safetensors'] });

const aWorld = () => capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });

/** Serves until `stop` is called, or the test ends. */
async function serve(context: TestContext, ...args: string[]) {
  const world = aWorld();
  const all = ['--listen', '127.0.0.1:0', '--engine', 'cpu', '--processes', '1', ...args];
  const serving = serveCommand(world).parseAsync(all, { from: 'user' });
  await Promise.race([once(world.stdout, 'data'), once(world.stderr, 'data'), serving]);
  const stop = (): Promise<unknown> => {
    process.emit('SIGTERM', 'SIGTERM');
    return serving;
  };
  context.after(stop);
  return { world, stop, url: /http:\/\/[\d.:]+\//.exec(world.stdoutText() + world.stderrText())?.[0] ?? '' };
}

const seesSquares: ModelScript = {
  predict: ({ samples }) => ({
    predictions: samples.map(() => ({ kind: 'predicted', outputs: Float32Array.of(0.25, 0.75, 0) })),
  }),
};

it('thaw serve enforces the configured request size limit and allows the configured CORS origin', async (context) => {
  const models = scriptedModels(context, seesSquares);
  await symlink('out', path.join(folder, 'link'));
  const origin = 'https://shop.example';
  const { world, url, stop } = await serve(
    context,
    'link',
    '--json',
    '--body-megabytes',
    '1',
    '--allow-origin',
    origin,
  );
  assert.deepEqual(JSON.parse(world.stdoutText()), { kind: 'serving', url, task: 'imageClassification' });
  const headers = { origin, 'content-type': 'image/png' };
  const post = (bytes: number) => fetch(`${url}predict`, { method: 'POST', body: Buffer.alloc(bytes), headers });
  const answered = await post(2 ** 20);
  const { label, probability } = JSON.parse(await answered.text());
  assert.deepEqual([label, probability, answered.headers.get('access-control-allow-origin')], ['square', 0.75, origin]);
  assert.match(await (await post(2 ** 20 + 1)).text(), /more than 1 MB/);
  await stop();
  assert.deepEqual([models.map(({ signal }) => signal), world.stderrText()], [['SIGKILL'], '']);
});

it('thaw serve reports that a crashed inference process is restarted', async (context) => {
  const models = scriptedModels(context, seesSquares);
  const { world, url } = await serve(context, 'out');
  assert.ok(world.stderrText().startsWith(`serving tiny at ${url} for`), world.stderrText());
  await Promise.all([once(world.stderr, 'data'), models[0]?.end(9)]);
  assert.match(world.stderrText(), /\n.*restarted: .* code 9\n$/);
});

it('thaw serve leaves no model process running if its port is in use', async (context) => {
  const models = scriptedModels(context, seesSquares);
  const { url } = await serve(context, 'out');
  withoutPauses(context);
  await assert.rejects(serve(context, 'out', '--listen', new URL(url).host), { code: 'SettingInvalid' });
  assert.deepEqual([models[0]?.signal, models[1]?.signal], [null, 'SIGKILL']);
});

it('thaw serve offers an OpenAI-compatible endpoint for a chat model, in addition to /generate', async (context) => {
  const chat = path.join(folder, 'chat');
  await writeTextResult(chat, 'chat');
  const written = { text: 'Ada', tokens: 3, givenTokens: 8, sparedTokens: 0, isEnded: true, seconds: 1 };
  scriptedModels(context, { generate: () => ({ written }) });
  const { url } = await serve(context, 'chat/out');
  const post = async (route: string, body: object) =>
    JSON.parse(await (await fetch(url + route, { method: 'POST', body: JSON.stringify(body) })).text());
  const { model, choices } = await post('v1/chat/completions', { messages: [{ role: 'user', content: 'Who?' }] });
  assert.deepEqual([model, choices[0].message.content], ['tiny', 'Ada']);
  assert.equal((await post('generate', { text: 'Who?' })).text, 'Ada');
});

for (const [task, hasPairs, said] of [
  ['chat', false, /OpenAI.* URL\/v1\n.*"messages".* URL\/v1\/chat\/completions$/],
  ['languageModeling', false, /generation\n.*event-stream' URL\/generate$/],
  ['questionAnswering', false, /texts\n.*"question": .*"context": .* URL\/predict$/],
  ['textClassification', true, /texts\n.*"text_pair": .* URL\/predict$/],
  ['textClassification', false, /texts\n {2}curl -d '\{"text": "[^"]+"\}' URL\/predict$/],
  ['videoClassification', false, /clips\n {2}curl --data-binary @FILE .* URL\/predict$/],
] as const) {
  it(`thaw serve prints an example request for ${task}${hasPairs ? ' for pairs' : ''}`, () => {
    assert.match(requestExample({ task, preprocessing: { hasPairs } } as TrainedModel, 'URL/'), said);
  });
}

it('thaw serve hot-swaps the model when its symlink points to another valid model', async (context) => {
  const models = scriptedModels(context, seesSquares);
  withoutPauses(context);
  const at = (name: string): string => path.join(folder, name);
  await cp(at('out'), at('newer'), { recursive: true });
  await symlink('out', at('served'));
  const { world, url } = await serve(context, 'served');
  const leadTo = async (name: string, said: RegExp): Promise<void> => {
    await symlink(name, at('next'));
    await rename(at('next'), at('served'));
    while (!said.test(world.stderrText())) await once(world.stderr, 'data');
  };
  await leadTo('images', /^warning: cannot serve images: .*report\.json/m);
  assert.deepEqual(
    models.map(({ signal }) => signal),
    [null],
  );
  await leadTo('newer', /^now serving newer$/m);
  assert.equal(await (await fetch(`${url}healthz`)).text(), 'ok\n');
  assert.deepEqual(
    models.map(({ signal }) => signal),
    ['SIGKILL', null],
  );
});

const cluster = {
  ...noOpenShift,
  'get finetunejobs': '',
  'get persistentvolumeclaims thaw': { metadata: { namespace: 'team' } },
  'get persistentvolumeclaims': '',
  'get configmap thaw-operator': { metadata: {}, data: { image: 'thaw:7', trainerImage: 'thaw-trainer:7' } },
};

it("thaw serve --kube copies the user's server options into the generated manifest, and adds no defaults", async (context) => {
  fakeCluster(context, cluster);
  const commandOf = async (...args: string[]): Promise<string[]> => {
    const world = aWorld();
    await serveCommand(world).parseAsync(['digits', '--kube', ...args], { from: 'user' });
    return parseAllDocuments(world.stdoutText())[0]?.toJS().spec.template.spec.containers[0].command;
  };
  const plain = await commandOf();
  assert.doesNotMatch(plain.join(' '), /--body-megabytes|--engine|--processes|--allow-origin/);
  const given = '--body-megabytes 64 --allow-origin * --allow-origin null --processes 3 --engine wasm'.split(' ');
  assert.deepEqual(await commandOf(...given), [...plain, ...given]);
  await assert.rejects(commandOf('--pvc', 'other'), { message: /no PersistentVolumeClaim other\b/ });
});

it('thaw serve defaults to a loopback address, no CORS origins and a 64 MB body limit', () => {
  const { listen, allowOrigin, bodyMegabytes } = serveCommand(aWorld()).opts();
  assert.deepEqual([listen, allowOrigin, bodyMegabytes], ['127.0.0.1:8080', [], 64]);
});
