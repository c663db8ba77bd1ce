// Runs the inference process's request handler in this process, with the test as its parent.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import path from 'node:path';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { upToEmbedding } from '@thaw/graph/embedding-output.ts';
import type { TextFacts } from '@thaw/models/transformers/family.ts';
import { transformerFacts } from '@thaw/models/transformers/read-config.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { withTargets } from '@thaw/tasks/tasks.ts';
import { randomWeights, smallGraph, smallPreprocessing } from '@thaw/training/testing/small-model.ts';
import { syntheticWeights } from '../../../test/support/fixtures/synthetic-model.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer } from '../../../test/support/fixtures/tiny-texts.ts';
import type { Notice, Request } from './messages.ts';
import { loadedWeights, requestHandler, withInferenceRemedy } from './request-handler.ts';
import { asSent } from './sent-weights.ts';

const channel = new EventEmitter();
const notices: (readonly [number, Notice])[] = [];
const receive = requestHandler({
  send: (message) =>
    message.kind === 'notice'
      ? notices.push([message.number, message.notice])
      : channel.emit(`${message.number}`, message),
  lost: assert.fail,
});

async function ask(number: number, request: Request, weights: Weights = new Map()) {
  for (const [name, tensor] of weights) receive({ kind: 'weight', name, tensor: asSent(tensor, []) });
  receive({ kind: 'request', number, request });
  const [answer] = await once(channel, `${number}`);
  return answer.reply ?? answer;
}

test('a failed request gets a reply with its request number, error code and message', async () => {
  for (const request of [{ kind: 'prepare' }, { kind: 'embed', samples: [] }] as const) {
    const { message, ...rest } = await ask(7, request);
    assert.deepEqual(rest, { number: 7, kind: 'failed', code: 'Internal' });
    assert.match(message, /opened first/);
  }
});

test('an inference request fails if the model file was modified after loading', (context) => {
  const lost = context.mock.fn((reason: string): never => assert.fail(reason));
  const requireUnchanged = (): never => assert.fail('the model was written to');
  requestHandler(
    { send() {}, lost },
    { ...loadedWeights(), requireUnchanged },
  )({
    kind: 'request',
    number: 1,
    request: { kind: 'prepare' },
  });
  assert.deepEqual(
    lost.mock.calls.map((call) => call.arguments),
    [['the model was written to']],
  );
});

test('the inference process loads an embedding model and then answers an embedding request', async () => {
  const embedding = { layer: 'backbone/block1_relu', pooling: 'mean', isNormalised: false } as const;
  const graph = upToEmbedding(smallGraph(), embedding.layer);
  const settings = { task: 'imageClassification', preprocessing: smallPreprocessing, loss: plainCrossEntropy } as const;
  const model = { ...settings, graph, embedding, engine: 'cpu', cacheDirectory: null } as const;
  const { kind, engineClass } = await ask(1, { kind: 'openVectors', model }, randomWeights(graph));
  assert.deepEqual([kind, engineClass.engine], ['opened', 'cpu']);
  const embedded = [{ kind: 'unreadable', reason: 'does not exist' }];
  assert.deepEqual(await ask(2, { kind: 'embed', samples: ['/no/such.png'] }), { kind: 'embedded', embedded });
});

test('a stop request cancels the current text generation, but not the next one', async (context) => {
  const folder = await folderWith(context, { tokenizer: JSON.stringify(byteTokenizer()), config: '{}' });
  const tokenizer = { tokenizer: path.join(folder, 'tokenizer'), config: path.join(folder, 'config') };
  const config = {
    model_type: 'llama',
    num_hidden_layers: 1,
    num_attention_heads: 2,
    hidden_size: 8,
    intermediate_size: 8,
    vocab_size: 128,
    max_position_embeddings: 8,
    tie_word_embeddings: true,
  };
  const facts = transformerFacts(config, 'config.json') as TextFacts;
  const graph = withTargets(textGraph(facts, { sequenceLength: 8, isPooled: false }), 'languageModeling');
  const settings = { task: 'languageModeling', loss: { kind: 'nextToken' }, temperature: 1, engine: 'cpu' } as const;
  const model = { ...settings, graph, preprocessing: { tokens: 8, tokenizer } };
  await ask(1, { kind: 'open', model }, syntheticWeights(graph, 'F32'));
  const request = { text: 'a', tokens: 3, seed: 1, temperature: 0, topP: 1 };
  const stopped = ask(2, { kind: 'generate', request });
  receive({ kind: 'stop' });
  assert.equal((await stopped).written.tokens, 1);
  const { text } = (await ask(3, { kind: 'generate', request })).written;
  const told = [[2, text[0]], ...Array.from(text, (letter) => [3, letter])];
  assert.deepEqual([text.length, notices], [3, told.map(([number, text]) => [number, { kind: 'written', text }])]);
  const answer = [...Buffer.from(text)];
  const { likeliest } = await ask(4, { kind: 'likeliest', written: { question: [97], answer, listed: 1 } });
  assert.deepEqual(
    likeliest.flat().map(([token]: number[]) => token),
    answer,
  );
});

test('GPU errors during inference suggest the --gpus option instead of job file settings', () => {
  for (const [error, expected] of [
    [new ThawError('GpuOutOfMemory', 'train.microBatch'), /nvidia-smi.*--gpus 0/],
    [new ThawError('EngineUnavailable', 'trainers.gpus', { data: { reason: 'no cuDNN' } }), /no cuDNN.*--gpus 0/],
    [new ThawError('EngineUnavailable', 'trainers.gpus', { data: { reason: undefined } }), /no GPU; .*--gpus 0/],
    [new ThawError('EngineUnavailable', 'other'), /^other$/],
  ] as const) {
    assert.equal(withInferenceRemedy(error).code, error.code);
    assert.match(withInferenceRemedy(error).message, expected);
  }
});
