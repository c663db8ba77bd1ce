import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeTinyResult } from '../../../../test/support/fixtures/tiny-result.ts';
import { chatChanges, writeTinyChat } from '../../../../test/support/fixtures/tiny-texts.ts';
import { openTrainedModel } from '../../model/open-trained-model.ts';
import { generateRoute } from '../generate-route.ts';
import { type GenerationQueue, openGenerationQueue } from '../generation-queue.ts';
import { type ModelServer, startModelServer } from '../model-server.ts';
import { chatEndpoints } from './chat-endpoints.ts';

/** The bytes that are no characters by themselves end an answer here, so that a random model writes only whole ones. */
const otherEnds = Array.from({ length: 128 }, (_, i) => 128 + i);
let folder = '';
let server: ModelServer;
before(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-chat-'));
  const write = async (): Promise<void> => {
    await writeTinyChat(folder);
    await writeFile(path.join(folder, 'llama/generation_config.json'), JSON.stringify({ eos_token_id: otherEnds }));
  };
  await writeTinyResult(folder, { formats: ['safetensors'], changes: { spec: chatChanges }, write });
  const result = await openTrainedModel(path.join(folder, 'out'));
  const queue = await openGenerationQueue({ result, engine: 'cpu', env: {}, processes: 1, onLost: () => undefined });
  const route = { ...generateRoute(queue), others: chatEndpoints(queue, 'tiny') };
  server = await startModelServer({ result, route, listen: '127.0.0.1:0' });
});
after(async () => {
  await server.close();
  await rm(folder, { recursive: true, force: true });
});

const asking = (content: string) => [{ role: 'user', content }];
const post = (fields: object): Promise<Response> =>
  fetch(`http://${server.address}/v1/chat/completions`, {
    method: 'POST',
    body: JSON.stringify({ messages: asking('Who?'), temperature: 100, top_p: 1, ...fields }),
  });
const bodyOf = async (response: Promise<Response>) => JSON.parse(await (await response).text());

async function answered(fields: object) {
  const { choices, usage } = await bodyOf(post(fields));
  return { text: choices[0].message.content as string, finish: choices[0].finish_reason as string, usage };
}

/** A seed whose answer has three letters or more, all different, and ends by itself. */
async function aLongAnswer() {
  for (let seed = 0; ; seed++) {
    const answer = await answered({ seed });
    if (answer.text.length >= 3 && new Set(answer.text).size === answer.text.length) return { seed, ...answer };
  }
}

test('generation stops at any EOS token listed in generation_config.json', async () => {
  const { text, finish, usage } = await aLongAnswer();
  assert.deepEqual([finish, usage.prompt_tokens, usage.completion_tokens], ['stop', 8, text.length]);
  assert.doesNotMatch(text, /\P{ASCII}/u);
  const written = JSON.parse(await readFile(path.join(folder, 'out/model/generation_config.json'), 'utf8'));
  assert.deepEqual(written, { eos_token_id: [256, ...otherEnds] });
});

test('a completion ends before a stop sequence or at max_tokens', async () => {
  const { seed, text } = await aLongAnswer();
  const stopped = await answered({ seed, stop: text.slice(1, 3) });
  assert.deepEqual([stopped.text, stopped.finish], [text.slice(0, 1), 'stop']);
  const cut = await answered({ seed, max_tokens: 2, stop: text.slice(1, 3) });
  assert.deepEqual([cut.text, cut.finish], [text.slice(0, 2), 'length']);
});

test('a streamed completion matches the non-streamed one', async () => {
  const { seed, text } = await aLongAnswer();
  const events = (await (await post({ seed, stream: true, stream_options: { include_usage: true } })).text()).split(
    '\n\n',
  );
  assert.deepEqual(events.splice(-2), ['data: [DONE]', '']);
  const chunks = events.map((event) => JSON.parse(event.slice('data: '.length)));
  assert.equal(chunks.pop().usage.completion_tokens, text.length);
  assert.deepEqual(
    chunks.map(({ choices: [{ delta, finish_reason: finish }] }) => finish ?? delta),
    [{ role: 'assistant', content: '' }, ...Array.from(text, (content) => ({ content })), 'stop'],
  );
});

test('the chat endpoint reuses the KV cache for the earlier turns of a conversation', async () => {
  const { text, usage } = await aLongAnswer();
  const next = await answered({
    messages: [...asking('Who?'), { role: 'assistant', content: text }, ...asking('And?')],
  });
  assert.equal(next.usage.prompt_tokens_details.cached_tokens, usage.total_tokens);
});

test('the chat endpoint tokenizes a special token inside a message as plain text', async () => {
  assert.equal((await answered({ messages: asking('<|endoftext|>') })).usage.prompt_tokens, 4 + 13);
});

test('the chat endpoint returns errors in the OpenAI format, even for streaming requests', async () => {
  const refused = async (response: Promise<Response>) => {
    const { type, param, code } = (await bodyOf(response)).error;
    assert.equal(type, 'invalid_request_error');
    return [(await response).status, param, code];
  };
  assert.deepEqual(await refused(post({ n: 2 })), [400, 'n', 'unsupported_parameter']);
  const long = post({ messages: asking('a'.repeat(44)), stream: true });
  assert.deepEqual(await refused(long), [400, 'messages', 'context_length_exceeded']);
  assert.deepEqual(await refused(fetch(`http://${server.address}/v1/embeddings`)), [404, null, null]);
  assert.deepEqual(await refused(fetch(`http://${server.address}/v1/models`, { method: 'POST' })), [405, null, null]);
});

test('/v1/models lists the served model', async () => {
  const { data } = await bodyOf(fetch(`http://${server.address}/v1/models`));
  assert.deepEqual(data, [await bodyOf(fetch(`http://${server.address}/v1/models/tiny`))]);
  assert.equal(data[0].id, 'tiny');
});

test('a streamed chat completion that fails midway ends with an error event instead of [DONE]', async (context) => {
  const breaking: GenerationQueue = {
    async write(_request, { onText }) {
      onText('A');
      throw new ThawError('OutOfMemory', 'no room');
    },
    waiting: () => 0,
    unhealthy: () => null,
    close: async () => undefined,
  };
  const route = { ...generateRoute(breaking), others: chatEndpoints(breaking, 'tiny') };
  const own = await startModelServer({ result: { name: 'tiny', task: 'chat' }, route, listen: '127.0.0.1:0' });
  context.after(() => own.close());
  const body = JSON.stringify({ messages: asking('Who?'), stream: true });
  const text = await (await fetch(`http://${own.address}/v1/chat/completions`, { method: 'POST', body })).text();
  assert.match(text, /"content":"A".*\n\ndata: \{"error":\{"message":"no room",.*\n\n$/);
});

test('the chat endpoint passes sampling options to the model and returns an OpenAI-format response', async (context) => {
  const asked: unknown[] = [];
  let waiting = 0;
  const cutOff: GenerationQueue = {
    async write(request) {
      asked.push(request);
      return { text: 'Ada', tokens: 3, givenTokens: 8, sparedTokens: 5, isEnded: false, seconds: 1 };
    },
    waiting: () => waiting,
    unhealthy: () => null,
    close: async () => undefined,
  };
  const route = { ...generateRoute(cutOff), others: chatEndpoints(cutOff, 'tiny') };
  const own = await startModelServer({ result: { name: 'tiny', task: 'chat' }, route, listen: '127.0.0.1:0' });
  context.after(() => own.close());
  const send = (body: string | FormData) =>
    fetch(`http://${own.address}/v1/chat/completions`, { method: 'POST', body });
  const sent = { messages: asking('Who?'), max_tokens: 3, temperature: 0.25, top_p: 0.5, seed: 0, stop: '.' };
  const { id, created, ...answer } = await bodyOf(send(JSON.stringify(sent)));
  assert.deepEqual(asked, [{ text: asking('Who?'), tokens: 3, temperature: 0.25, topP: 0.5, seed: 0, stops: ['.'] }]);
  const message = { role: 'assistant', content: 'Ada', refusal: null };
  assert.deepEqual(answer, {
    model: 'tiny',
    object: 'chat.completion',
    choices: [{ index: 0, message, logprobs: null, finish_reason: 'length' }],
    usage: { prompt_tokens: 8, completion_tokens: 3, total_tokens: 11, prompt_tokens_details: { cached_tokens: 5 } },
  });
  assert.match(`${id} ${created}`, /^chatcmpl-\S+ \d{10}$/);
  assert.doesNotMatch(await (await send(JSON.stringify({ ...sent, stream: true }))).text(), /usage/);
  const form = new FormData();
  form.append('text', 'Who?');
  assert.match((await bodyOf(send(form))).error.message, /^found a form; expected JSON: \{"messages"/);
  waiting = 64;
  assert.equal((await send(JSON.stringify(sent))).status, 503);
});
