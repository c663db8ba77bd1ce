import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex } from '@thaw/common/labels/label.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer, pairTokenizer } from '../../../../test/support/fixtures/tiny-texts.ts';
import type { ChunkedRow, ChunkerOptions, TokenizerFiles } from '../modality.ts';
import { openTextChunker } from './chunk-texts.ts';
import { wordTokenizer, writtenTokenizer } from './testing/written-tokenizer.ts';
import type { TextSettings } from './text-settings.ts';
import { textModality } from './texts.ts';

const template =
  '{% for one in messages %}{{ one.role[0] }}:{{ one.content }};{% endfor %}{% if add_generation_prompt %}a:{% endif %}';
const folder = await temporaryFolder({ after });
before(async () => {
  await writeFiles(folder, {
    plain: JSON.stringify(byteTokenizer()),
    pairs: JSON.stringify(pairTokenizer()),
    config: JSON.stringify({ chat_template: template }),
  });
});

/** Both are byte tokenizers. The one for pairs puts a special token around and between texts. */
const filesOf = (name: 'plain' | 'pairs'): TokenizerFiles => ({
  tokenizer: path.join(folder, name),
  config: path.join(folder, 'config'),
});
const graph = layerChain(
  [8],
  ['tokens', 'Embedding', { input_dim: 257, output_dim: 2 }],
  ['places', 'Positions', { input_dim: 20 }],
);

/** Renders a sequence as letters, with | for the special token and _ for padding. */
const spelled = ({ bytes }: Pick<ChunkedRow, 'bytes'>): string =>
  Array.from(new Int32Array(Uint8Array.from(bytes).buffer), (id) =>
    id < 0 ? '_' : id > 255 ? '|' : String.fromCharCode(id),
  ).join('');

const spoken = (...contents: string[]): Buffer =>
  Buffer.from(JSON.stringify(contents.map((content, i) => ({ role: i % 2 === 0 ? 'user' : 'assistant', content }))));

function aCutter(wishes: Partial<ChunkerOptions<TextSettings, { tokens?: number }>>) {
  const some = async function* () {
    yield wishes.labels === 'replies' ? spoken('A', 'B') : Buffer.from('short');
  };
  const usual = {
    settings: { tokens: 8 },
    input: { tokens: 8 },
    labels: 'classes',
    classes: [],
    areParts: false,
  } as const;
  return openTextChunker({ ...usual, graph, tokenizer: filesOf('pairs'), some, ...wishes });
}

test('a text pair is encoded as one sequence, truncating the longer text first', async () => {
  const cutter = await aCutter({ arePairs: true });
  const rows = ['a\nbc', 'abcdefg\nhi', 'ab\ncde'].flatMap((pair) => cutter.begin('train')('x', Buffer.from(pair)));
  assert.deepEqual(rows.map(spelled), ['|a|bc|__', '|abc|hi|', '|ab|cde|']);
  assert.match(cutter.warnings().join('\n'), /^1 of 3 texts is truncated to 8 .*model\.input\.tokens$/);
  const settings = { ...cutter.settings, tokenizer: filesOf('pairs') };
  assert.equal(await textModality.quote?.(rows[0]?.bytes as Uint8Array, settings), 'a / bc');
  await assert.rejects(aCutter({ arePairs: true, tokenizer: filesOf('plain') }), { code: 'HeadMismatch' });
});

test('a truncated text keeps its final special token and causes a warning', async () => {
  const said = async (input: object, text: string) => {
    const cutter = await aCutter({ input });
    return [...cutter.begin('train')('x', Buffer.from(text)).map(spelled), ...cutter.warnings()];
  };
  assert.deepEqual(await said({ tokens: 8 }, 'abcdef'), ['|abcdef|']);
  assert.deepEqual(await said({}, 'abc'), ['|abc|___________']);
  assert.match((await said({ tokens: 20 }, 'x'.repeat(19))).join(), /^\|x{18}\|,.*; .*maximum/);
});

test("NER texts are split into sequences of whole words, with each tag on a word's first token", async () => {
  const name = { label: 1, edges: [3, 0, 8, 1], isIgnored: false } as const;
  const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes: [name] });
  const cutter = await aCutter({ labels: 'entities', input: { tokens: 10 } });
  const rows = cutter.begin('train')('x', Buffer.from('to Al Bo go'), regions);
  assert.deepEqual(rows.map((row) => [row.id, spelled(row)]), [['x#0', '|to Al Bo|'], ['x#1', '| go|_____']]); // biome-ignore format: a table
  const tags = unpackAnnotations(rows[0]?.regions as Uint8Array);
  const no = ignoreIndex;
  assert.deepEqual(tags.kind === 'mask' && [...tags.mask.classes], [no, 0, no, 3, no, no, 4, no, no, no]);
  assert.deepEqual([tags.width, tags.height], [10, 1]);
  assert.deepEqual(cutter.classesOf?.(['a', 'b']), ['O', 'B-a', 'I-a', 'B-b', 'I-b']);
});

test('QA tokenization warns about truncated questions and about contexts too long for one sequence', async () => {
  const cutter = await aCutter({ labels: 'answers', input: { tokens: 16 } });
  const cut = (sample: string) => cutter.begin('train')('x', Buffer.from(sample)).map(spelled);
  assert.deepEqual([cut('Eight on\nAda'), cutter.warnings()], [['|Eight on|Ada|__'], []]);
  assert.deepEqual(cut('Nine ones\nAda'), ['|Nine one|Ada|__']);
  assert.equal(cut('Who?\nIt was Ada, they say').length > 1, true);
  assert.match(
    cutter.warnings().join('\n'),
    /^1 of 3 questions .*windows of 16 tokens\n1 question is truncated to 8 .*$/,
  );
  assert.throws(() => cut('\nAda'), /found no question/);
  assert.throws(() => cut('Who?\n '), /without a context/);
});

test("a language model's example prompt consists of the first words of a text", async () => {
  const cutter = await aCutter({ labels: 'none', tokenizer: filesOf('plain'), input: { tokens: 16 } });
  const question = (text: string) => cutter.questionOf?.(Buffer.from(text));
  assert.deepEqual(question('It is raining cats and dogs'), { text: 'It is', tokens: [...Buffer.from('It is')] });
  assert.equal(question('abcdef')?.text, 'abc');
});

test('the example prompt for a chat model is shortened to leave room for a reply', async () => {
  const cutter = await aCutter({ labels: 'replies', tokenizer: filesOf('plain'), input: { tokens: 16 } });
  const question = (...contents: string[]) => cutter.questionOf?.(spoken(...contents))?.text;
  assert.equal(question('A', 'B', 'C', 'D'), 'u:A;a:B;u:C;a:');
  assert.equal(question('A', 'B', 'CCC', 'D'), 'u:A;a:');
  assert.equal(question('A'.repeat(11), 'B'), undefined);
  assert.deepEqual(cutter.promptOf?.(spoken('A', 'B', 'C', 'D')), [...Buffer.from('u:A;a:')]);
  assert.deepEqual(cutter.promptOf?.(spoken('A'.repeat(11), 'B')), []);
});

test('an overlong conversation is truncated, or skipped if truncation would remove the whole reply', async () => {
  const cutter = await aCutter({ labels: 'replies', tokenizer: filesOf('plain') });
  const all = [spoken('A', 'B'), spoken('AA', 'B'), spoken('AAA', 'B')];
  assert.deepEqual(all.flatMap((one) => cutter.begin('train')('x', one)).map(spelled), ['u:A;a:B;', 'u:AA;a:B']);
  assert.match(cutter.warnings().join('\n'), /^1 conversation is truncated to 8 .*\n1 conversation is skipped.*$/);
});

test("inference accepts texts longer than the training sequence length, up to the model's context length", async () => {
  const read = async (text: string, more: Partial<TextSettings> = {}) => {
    const whole = await textModality.openFullLength?.({ tokens: 8, tokenizer: filesOf('pairs'), ...more }, graph);
    const row = await whole?.read({ bytes: Buffer.from(text) });
    return row && [spelled(row), row.cut];
  };
  assert.deepEqual(await read('x'.repeat(30)), [`|${'x'.repeat(18)}|`, { tokens: 32, read: 20 }]);
  assert.deepEqual(await read('abc'), ['|abc|___', undefined]);
  assert.deepEqual(await read('abc\ndef', { hasPairs: true }), ['|abc|def|_______', undefined]);
  assert.deepEqual(await read(`ab\n${'x'.repeat(30)}`, { hasPairs: true }), [
    `|ab|${'x'.repeat(15)}|`,
    { tokens: 35, read: 20 },
  ]);
  assert.deepEqual(await read('x'.repeat(30), { tokensMax: 12 }), [`|${'x'.repeat(10)}|`, { tokens: 32, read: 12 }]);
  assert.equal(await textModality.openFullLength?.({ tokens: 8 }, graph), null);
});

test('a text task accepts a model with a one-dimensional input, and rejects an image model', () => {
  const said = { source: 'file:a', input: {}, augment: [] };
  const ofImages = { source: 'file:a', graph: layerChain([8, 8, 3]) };
  assert.deepEqual(textModality.resolve(said, { source: 'file:a', graph }).settings, { tokens: 8 });
  assert.throws(() => textModality.resolve(said, ofImages), { code: 'ModelInvalid', message: /file:a .*text model/ });
  assert.deepEqual(
    [textModality.likely(ofImages), textModality.wantedShape({}), textModality.wantedShape({ tokens: 9 })],
    [null, undefined, [9]],
  );
});

/** A model with an unlimited context length. */
const unplaced = layerChain([8]);

test('the default sequence length adapts to the task and the lengths of the texts', async (context) => {
  const tokensOf = async (wishes: Parameters<typeof aCutter>[0], ...samples: readonly (string | Buffer)[]) => {
    const some = async function* () {
      for (const sample of samples) yield Buffer.from(sample);
    };
    return (await aCutter({ input: {}, graph: unplaced, some, ...wishes })).settings.tokens;
  };
  const x = (length: number): string => 'x'.repeat(length);
  // This template writes the number of turns first, so that each answer is a text of its own.
  const counting = `{{ (messages | length) + (1 if add_generation_prompt else 0) }}${template}`;
  const tokenizer = await writtenTokenizer(context, byteTokenizer(), { chat_template: counting });
  for (const [wishes, samples, tokens] of [
    [{}, [x(14)], 16],
    [{ arePairs: true }, [x(14)], 32],
    [{ labels: 'answers' }, [x(14)], 32],
    [{ labels: 'answers' }, [x(400)], 384],
    [{}, [x(400)], 416],
    [{}, [x(100), '', x(40), x(7)], 112],
    [{}, [], 128],
    [{ labels: 'none' }, [x(14)], 128],
    [{ labels: 'replies' }, [spoken('A', 'B')], 128],
    [{ labels: 'replies', tokenizer }, [spoken('A', 'B', x(140), 'D')], 160],
  ] as const) {
    assert.equal(await tokensOf(wishes, ...samples), tokens, JSON.stringify(wishes));
  }
});

test('each combination of text settings gets its own cache key', async () => {
  const keys = new Set<string>();
  const ways = [
    [{}, {}],
    [{ encoding: 'windows-1252' }, {}],
    [{ tokenizer: filesOf('plain') }, {}],
    [{ input: { tokens: 9 } }, { tokens: 9 }],
    [{ labels: 'none' }, {}],
    [{ graph: { ...graph, layers: graph.layers.map((layer) => ({ ...layer, kind: 'TokenTypes' })) } }, {}],
    [{ arePairs: true }, { hasPairs: true }],
    [{ labels: 'entities' }, { hasWords: true, keepsTokens: true, joinsIdentifiers: true }],
    [{ labels: 'answers' }, { questions: { mayLack: false }, keepsTokens: true }],
    [
      { labels: 'answers', classes: ['no answer'] },
      { questions: { mayLack: true }, keepsTokens: true },
    ],
    [{ labels: 'answers', settings: { tokens: 8, questions: { mayLack: false } } }, { questions: { mayLack: false } }],
    [{ labels: 'answers', settings: { tokens: 8, questions: { mayLack: true } } }, { questions: { mayLack: true } }],
    [{ labels: 'replies' }, { chat: { end: null, otherEnds: [256] } }],
    [{ labels: 'replies', graph: unplaced }, { chat: { end: null, otherEnds: [256] } }],
  ] as const;
  for (const [wishes, more] of ways) {
    const { settings, key } = await aCutter(wishes);
    assert.deepEqual(settings, { tokens: 8, ...more });
    assert.deepEqual(textModality.stored.parse(settings), settings);
    keys.add(key);
  }
  assert.equal(keys.size, ways.length);
  const chat = { tokens: 8, chat: { end: 0, system: 'Be kind.' } };
  assert.deepEqual(textModality.stored.parse(chat), chat);
});

test('QA tokenization keeps the context text for validation and test samples, but not for training', async () => {
  await assert.rejects(aCutter({ labels: 'answers', tokenizer: filesOf('plain') }), { code: 'HeadMismatch' });
  const cutter = await aCutter({ labels: 'answers' });
  const hasWindow = (['train', 'validation', 'test'] as const).map((set) => {
    const [row] = cutter.begin(set)('x', Buffer.from('Q\nAda'));
    return 'window' in unpackAnnotations(row?.regions as Uint8Array);
  });
  assert.deepEqual([hasWindow, cutter.classesOf?.(['answer'])], [[false, true, true], []]);
});

test('sequence packing is disabled for the test set and for models with absolute position embeddings', async () => {
  for (const [network, set, expected] of [
    [unplaced, 'train', ['u:A;a:B;_u:A;a:B;']],
    [unplaced, 'test', ['u:A;a:B;_________', 'u:A;a:B;_________']],
    [graph, 'train', ['u:A;a:B;_________', 'u:A;a:B;_________']],
  ] as const) {
    const cut = (await aCutter({ labels: 'replies', graph: network, input: { tokens: 17 } })).begin(set);
    const rows = [...cut('x', spoken('A', 'B')), ...cut('y', spoken('A', 'B')), ...(cut.rest?.() ?? [])];
    assert.deepEqual(rows.map(spelled), expected);
  }
});

test("a chat model's example prompt never includes a message that contains a special token", async () => {
  const cutter = await aCutter({ labels: 'replies', input: { tokens: 64 } });
  const twice = ['user', 'assistant', 'assistant'].map((role) => ({ role, content: 'A' }));
  const first = { turns: [{ role: 'user', content: 'A' }], text: 'u:A;a:', tokens: [...Buffer.from('u:A;a:')] };
  assert.deepEqual(cutter.questionOf?.(Buffer.from(JSON.stringify(twice))), first);
  assert.deepEqual(cutter.questionOf?.(spoken('A', 'B', '<|endoftext|>', 'D')), first);
  assert.equal(cutter.questionOf?.(spoken('<|endoftext|>', 'B')), null);
});

test('the data check normalizes line endings and requires both texts of a pair', async () => {
  const read = async (bytes: Uint8Array, options: object) =>
    String(await (await textModality.openCheck?.(options))?.read({ bytes }, null));
  assert.equal(await read(Buffer.from('né\r\nb'), { arePairs: true }), 'né\nb');
  assert.equal(await read(Buffer.from('one'), {}), 'one');
  await assert.rejects(read(Buffer.from('one'), { arePairs: true }), /found one text; expected two/);
});

test('a padded token sequence is decoded to text without the padding', async (context) => {
  const tokenizer = await writtenTokenizer(context, wordTokenizer('zero', 'one', '?'));
  const row = Buffer.concat([Buffer.of(9), new Uint8Array(Int32Array.of(1, 0, -1).buffer)]).subarray(1);
  assert.equal(await textModality.quote?.(row, { tokens: 3, tokenizer }), 'one zero');
});

test('the configured sequence length must be an integer from 8 to 4096', async () => {
  const isTaken = (tokens: number): boolean => textModality.fields.input.safeParse({ tokens }).success;
  assert.deepEqual([7, 8, 8.5, 4096, 4097].filter(isTaken), [8, 4096]);
  const settings = { tokens: 9 };
  const { rowBytes } = await textModality.open({ settings, augment: [] });
  assert.deepEqual(
    [rowBytes, textModality.inputShape(settings), textModality.describe(settings)],
    [36, [9], '9 tokens'],
  );
  assert.deepEqual(textModality.pace?.(settings), { unit: 'tokens', ofSample: 9 });
  const placement = textModality.coordinateTransformer?.({ settings, augment: [] })({ width: 70, height: 1 }, null);
  assert.deepEqual(placement, { width: 9, height: 1, map: identityAffine });
});

test('tokenizing a multi-label text or text pair preserves the labels', async () => {
  const regions = packAnnotations({ kind: 'tags', width: 0, height: 0, tags: [1, 4] });
  for (const wishes of [{}, { arePairs: true }] as const) {
    const [row] = (await aCutter({ labels: 'tags', ...wishes })).begin('train')('x', Buffer.from('a\nb'), regions);
    assert.deepEqual([row?.id, row?.regions], ['x', regions]);
  }
});
