import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { EngineModel } from '@thaw/engine/engine.ts';
import type { ChatSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer } from '../../../test/support/fixtures/tiny-texts.ts';
import { streamableText, textGenerator } from './generate-text.ts';
import type { Notice, TextRequest } from './messages.ts';

const [end, contextLength] = [256, 24];
const template = '{% for one in messages %}{{ one.role[0] }}:{{ one.content }};{% endfor %}a:';

/** A byte-level model that generates this text and then ends, for any prompt. */
async function saying(context: TestContext, words: string, chat?: ChatSettings, files = {}) {
  const folder = await folderWith(context, {
    tokenizer: JSON.stringify(byteTokenizer()),
    config: JSON.stringify({ tokenizer_class: 'GPT2Tokenizer', eos_token: '<|endoftext|>', chat_template: template }),
    ...files,
  });
  const tokenizer = { tokenizer: path.join(folder, 'tokenizer'), config: path.join(folder, 'config') };
  let reads: (readonly number[])[] = [];
  const read = (tokens: readonly number[]): Float32Array => {
    const next = Buffer.from(words)[reads.push(tokens) - 1] ?? end;
    return Float32Array.from({ length: end + 1 }, (_, token) => Number(token === next));
  };
  const graph = { layers: [{ kind: 'Positions', config: { input_dim: contextLength } }] };
  const model = { graph, generator: () => ({ read, restart() {}, dispose() {} }) } as unknown as EngineModel;
  const writeOn = textGenerator(model, { tokenizer, chat });
  return async (text: TextRequest['text'], changes: Partial<TextRequest> = {}, isStopped = () => false) => {
    reads = [];
    const notices: Notice[] = [];
    const request = { text, tokens: 10, seed: 1, temperature: 0, topP: 1, ...changes };
    const written = await writeOn(request, (notice) => notices.push(notice), isStopped);
    const pieces = notices.flatMap((notice) => (notice.kind === 'written' ? [notice.text] : []));
    const others = notices.filter(({ kind }) => kind !== 'written');
    return { ...written, pieces, others, given: String.fromCodePoint(...(reads[0] ?? [])) };
  };
}

const endings = [
  { by: 'the model', request: {}, pieces: ['a', 'é', 'b', 'c'], tokens: 5, isEnded: true },
  { by: 'the token limit', request: { tokens: 3 }, pieces: ['a', 'é'], tokens: 3, isEnded: false },
  { by: 'a stop sequence', request: { stops: ['éb'] }, pieces: ['a'], tokens: 4, isEnded: true },
  {
    by: 'the model after a partial stop sequence',
    request: { stops: ['bcd'] },
    pieces: ['a', 'é', 'bc'],
    tokens: 5,
    isEnded: true,
  },
];

for (const { by, request, ...expected } of endings) {
  test(`streaming emits only whole characters when generation is ended by ${by}`, async (context) => {
    const { text, pieces, tokens, isEnded, given, givenTokens } = await (await saying(context, 'aébc'))('Hi', request);
    assert.deepEqual({ pieces, tokens, isEnded }, expected);
    assert.deepEqual([text, given, givenTokens], [pieces.join(''), 'Hi', 2]);
  });
}

test('a canceled generation ends after the current token', async (context) => {
  const { text, isEnded } = await (await saying(context, 'abc'))('Hi', {}, () => true);
  assert.deepEqual([text, isEnded], ['a', false]);
});

test('generation truncates an overlong prompt and starts an empty prompt with the EOS token', async (context) => {
  const write = await saying(context, 'a');
  assert.equal((await write('')).given, String.fromCodePoint(end));
  const letters = 'abcdefghijklmnopqrstuvwx';
  const [fitting, full] = [await write(letters.slice(1)), await write(letters)];
  assert.deepEqual([fitting.given, fitting.others], [letters.slice(1), []]);
  assert.deepEqual([full.given, full.others], ['mnopqrstuvwx', [{ kind: 'textCut', tokens: 24, kept: 12 }]]);
});

test('a model without an EOS token rejects an empty prompt', async (context) => {
  const write = await saying(context, 'a', undefined, { config: JSON.stringify({ eos_token: '<unknown>' }) });
  await assert.rejects(write(''), { code: 'DataInvalid', message: /prompt is empty/ });
});

test('a chat prompt uses the chat template, and the next turn reuses the KV cache', async (context) => {
  const write = await saying(context, 'ok!more', { end: '!'.charCodeAt(0), system: 'S' });
  const first = await write('Hi');
  assert.deepEqual([first.given, first.text, first.isEnded, first.others], ['s:S;u:Hi;a:', 'ok', true, []]);
  const turns = ['Hi', 'ok', 'So'].map((content, i) => ({ role: i === 1 ? 'assistant' : 'user', content }));
  const second = await write(turns);
  assert.deepEqual([second.given, second.givenTokens, second.sparedTokens], [';u:So;a:', 21, 13]);
});

test('a chat can be allowed to drop its oldest turns to fit the context window', async (context) => {
  const write = await saying(context, 'abcdef', { end: null });
  const turns = ['Hello', 'Yes', 'So'].map((content, i) => ({ role: i === 1 ? 'assistant' : 'user', content }));
  const forgetting = await write(turns, { mayForget: true });
  assert.deepEqual([forgetting.given, forgetting.text, forgetting.isEnded], ['u:So;a:', 'abcdef', true]);
  assert.deepEqual(forgetting.others, [{ kind: 'turnsForgotten', turns: 2, contextLength }]);
  const whole = await write(turns);
  assert.deepEqual([whole.givenTokens, whole.text, whole.isEnded], [21, 'abc', false]);
});

test('sampling uses the seed of the request', async (context) => {
  const write = await saying(context, 'abcdefghij');
  const drawnBy = async (seed: number) => (await write('Hi', { seed, temperature: 1 })).text;
  const first = await drawnBy(1);
  assert.deepEqual([(await drawnBy(1)) === first, (await drawnBy(2)) === first], [true, false]);
});

test('the generation time is reported in seconds', async (context) => {
  const write = await saying(context, 'ab');
  let milliseconds = 7000;
  context.mock.method(performance, 'now', () => milliseconds);
  const isStopped = () => {
    milliseconds += 250;
    return false;
  };
  assert.equal((await write('Hi', {}, isStopped)).seconds, 0.5);
});

test('an empty reasoning block is neither streamed nor returned', async (context) => {
  for (const [words, reply] of [
    ['<think>\n</think>\n1', '1'],
    ['<think>a</think>1', '<think>a</think>1'],
    ['<th', '<th'],
  ] as const) {
    const { text, pieces } = await (await saying(context, words, { end }))('q', { tokens: 20 });
    assert.deepEqual([text, pieces.join('')], [reply, reply]);
  }
});

test('streaming holds back an incomplete character and a partial stop sequence', () => {
  assert.deepEqual(streamableText('a\ufffd', []), { text: 'a', isAtStop: false });
  assert.deepEqual(streamableText('one EN', ['END']), { text: 'one ', isAtStop: false });
  assert.deepEqual(streamableText('one ENT', ['END']), { text: 'one ENT', isAtStop: false });
  assert.deepEqual(streamableText('one ND', ['END']), { text: 'one ND', isAtStop: false });
  assert.deepEqual(streamableText('one END. two', ['.', 'END']), { text: 'one ', isAtStop: true });
});

test('streaming never retracts text and never emits a stop sequence', () => {
  const letters = (minLength: number, maxLength: number) =>
    fc.string({ unit: fc.constantFrom('a', 'b', 'c'), minLength, maxLength });
  fc.assert(
    fc.property(letters(0, 30), fc.array(letters(1, 4), { maxLength: 3 }), (written, stops) => {
      let shown = '';
      for (let end = 1; end <= written.length; end++) {
        const { text, isAtStop } = streamableText(written.slice(0, end), stops);
        assert.ok(text.startsWith(shown) && !stops.some((stop) => text.includes(stop)));
        if (isAtStop) return;
        shown = text;
      }
    }),
  );
});
