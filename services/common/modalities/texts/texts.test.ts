import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer, pairTokenizer } from '../../../../test/support/fixtures/tiny-texts.ts';
import { packRegions, unpackRegions } from '../../data/regions.ts';
import { unlabelled } from '../../objectives/label.ts';
import { layerChain } from '../../testing/layer-chain.ts';
import type { CutRow, CutWishes, TokenizerFiles } from '../modality.ts';
import { openTextCutter } from './cut-texts.ts';
import type { TextSettings } from './text-settings.ts';
import { texts } from './texts.ts';

const template =
  '{% for one in messages %}{{ one.role[0] }}:{{ one.content }};{% endfor %}{% if add_generation_prompt %}a:{% endif %}';
let folder = '';
const endings: (() => Promise<void>)[] = [];
before(async () => {
  folder = await temporaryFolder({ after: (ending) => endings.push(ending) });
  await writeFiles(folder, {
    plain: JSON.stringify(byteTokenizer()),
    pairs: JSON.stringify(pairTokenizer()),
    config: JSON.stringify({ chat_template: template }),
  });
});
after(() => Promise.all(endings.map((ending) => ending())));

/** Both tokenizers have a token for each byte; that for pairs has a sign around and between texts. */
const filesOf = (name: 'plain' | 'pairs'): TokenizerFiles => ({
  tokenizer: path.join(folder, name),
  config: path.join(folder, 'config'),
});
const graph = layerChain(
  [8],
  ['tokens', 'Embedding', { input_dim: 257, output_dim: 2 }],
  ['places', 'Positions', { input_dim: 20 }],
);

/** A row as letters, with | for the sign and _ for an empty place. */
const spelled = ({ bytes }: Pick<CutRow, 'bytes'>): string =>
  Array.from(new Int32Array(Uint8Array.from(bytes).buffer), (id) =>
    id < 0 ? '_' : id > 255 ? '|' : String.fromCharCode(id),
  ).join('');

const spoken = (...contents: string[]): Buffer =>
  Buffer.from(JSON.stringify(contents.map((content, i) => ({ role: i % 2 === 0 ? 'user' : 'assistant', content }))));

function aCutter(wishes: Partial<CutWishes<TextSettings, { tokens?: number }>>) {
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
  return openTextCutter({ ...usual, graph, tokenizer: filesOf('pairs'), some, ...wishes });
}

test('two texts share a row, in which the longer one is cut off first, and people see both', async () => {
  const cutter = await aCutter({ arePairs: true });
  const rows = ['a\nbc', 'abcdefg\nhi', 'ab\ncde'].flatMap((pair) => cutter.begin('train')('x', Buffer.from(pair)));
  assert.deepEqual(rows.map(spelled), ['|a|bc|__', '|abc|hi|', '|ab|cde|']);
  assert.deepEqual(cutter.said(), [
    '1 of 3 texts is longer than 8 tokens, and what follows them is cut off; model.input.tokens changes that',
  ]);
  const settings = { ...cutter.settings, tokenizer: filesOf('pairs') };
  assert.equal(await texts.quote?.(rows[0]?.bytes as Uint8Array, settings), 'a / bc');
  await assert.rejects(aCutter({ arePairs: true, tokenizer: filesOf('plain') }), { code: 'HeadMismatch' });
});

test('a text that is cut off still ends in its sign, and users are told how long rows are', async () => {
  const said = async (input: object, text: string) => {
    const cutter = await aCutter({ input });
    return [...cutter.begin('train')('x', Buffer.from(text)).map(spelled), ...cutter.said()];
  };
  assert.deepEqual(await said({ tokens: 8 }, 'abcdef'), ['|abcdef|']);
  assert.deepEqual(await said({}, 'abc'), [
    '|abc|___________',
    'texts are rows of 16 tokens, which all of them fit into',
  ]);
  assert.match((await said({ tokens: 20 }, 'x'.repeat(19))).join(), /^\|x{18}\|,.*; the model has no places for more$/);
});

test('a text with entities becomes rows of whole words, whose first tokens have the tags', async () => {
  const name = { label: 1, edges: [3, 0, 8, 1], isIgnored: false } as const;
  const regions = packRegions({ kind: 'boxes', width: 1, height: 1, boxes: [name] });
  const cutter = await aCutter({ labels: 'entities', input: { tokens: 10 } });
  const rows = cutter.begin('train')('x', Buffer.from('to Al Bo go'), regions);
  assert.deepEqual(rows.map((row) => [row.id, spelled(row)]), [['x#0', '|to Al Bo|'], ['x#1', '| go|_____']]); // biome-ignore format: a table
  const tags = unpackRegions(rows[0]?.regions as Uint8Array);
  const no = unlabelled;
  assert.deepEqual(tags.kind === 'mask' && [...tags.mask.classes], [no, 0, no, 3, no, no, 4, no, no, no]);
  assert.deepEqual(cutter.classesOf?.(['a', 'b']), ['O', 'B-a', 'I-a', 'B-b', 'I-b']);
});

test('questions that need windows, or take more than half a row, are counted', async () => {
  const cutter = await aCutter({ labels: 'answers', input: { tokens: 16 } });
  const cut = (sample: string) => cutter.begin('train')('x', Buffer.from(sample)).map(spelled);
  assert.deepEqual([cut('Eight on\nAda'), cutter.said()], [['|Eight on|Ada|__'], []]);
  assert.deepEqual(cut('Nine ones\nAda'), ['|Nine one|Ada|__']);
  assert.equal(cut('Who?\nIt was Ada, they say').length > 1, true);
  assert.deepEqual(cutter.said(), [
    '1 of 3 questions is about texts that are read in windows of 16 tokens',
    '1 question is longer than 8 tokens, and what follows them is cut off; model.input.tokens changes that',
  ]);
  assert.throws(() => cut('\nAda'), /found no question/);
  assert.throws(() => cut('Who?\n '), /found a question without a text/);
});

test('a language model is asked with the beginning of a text, in whole words and at most half a row', async () => {
  const cutter = await aCutter({ labels: 'none', tokenizer: filesOf('plain'), input: { tokens: 16 } });
  const question = (text: string) => cutter.questionOf?.(Buffer.from(text));
  assert.deepEqual(question('It is raining cats and dogs'), { text: 'It is', tokens: [...Buffer.from('It is')] });
  assert.equal(question('abcdef')?.text, 'abc');
});

test('a chat model is asked with as many turns as leave room for an answer', async () => {
  const cutter = await aCutter({ labels: 'replies', tokenizer: filesOf('plain'), input: { tokens: 16 } });
  const question = (...contents: string[]) => cutter.questionOf?.(spoken(...contents))?.text;
  assert.equal(question('A', 'B', 'C', 'D'), 'u:A;a:B;u:C;a:');
  assert.equal(question('A', 'B', 'CCC', 'D'), 'u:A;a:');
  assert.equal(question('A'.repeat(11), 'B'), undefined);
  assert.deepEqual(cutter.promptOf?.(spoken('A', 'B', 'C', 'D')), [...Buffer.from('u:A;a:')]);
  assert.deepEqual(cutter.promptOf?.(spoken('A'.repeat(11), 'B')), []);
});

test('conversations that are too long are cut off, or left out where no answer begins in the row', async () => {
  const cutter = await aCutter({ labels: 'replies', tokenizer: filesOf('plain') });
  const all = [spoken('A', 'B'), spoken('AA', 'B'), spoken('AAA', 'B')];
  assert.deepEqual(all.flatMap((one) => cutter.begin('train')('x', one)).map(spelled), ['u:A;a:B;', 'u:AA;a:B']);
  assert.deepEqual(
    cutter.said().map((sentence) => sentence.split(',')[0]),
    ['1 conversation is longer than 8 tokens', '1 conversation is left out'],
  );
});

test('a finished network reads as much as it has places for, of one text and of two', async () => {
  const read = async (text: string, more: Partial<TextSettings> = {}) => {
    const whole = await texts.openWhole?.({ tokens: 8, tokenizer: filesOf('pairs'), ...more }, graph);
    const row = await whole?.read({ bytes: Buffer.from(text) });
    return row && [spelled(row), row.cut];
  };
  assert.deepEqual(await read('x'.repeat(30)), [`|${'x'.repeat(18)}|`, { tokens: 32, read: 20 }]);
  assert.deepEqual(await read('abc\ndef', { hasPairs: true }), ['|abc|def|_______', undefined]);
  assert.deepEqual(await read(`ab\n${'x'.repeat(30)}`, { hasPairs: true }), [
    `|ab|${'x'.repeat(15)}|`,
    { tokens: 35, read: 20 },
  ]);
  assert.equal(await texts.openWhole?.({ tokens: 8 }, graph), null);
});

test('a network takes texts where its input is one row', () => {
  const said = { source: 'file:a', input: {}, augment: [] };
  const ofPictures = { source: 'file:a', graph: layerChain([8, 8, 3]) };
  assert.deepEqual(texts.settle(said, { source: 'file:a', graph }).settings, { tokens: 8 });
  assert.throws(() => texts.settle(said, ofPictures), { code: 'ModelInvalid', message: /file:a takes no texts/ });
  assert.deepEqual(
    [texts.likely(ofPictures), texts.wantedShape({}), texts.wantedShape({ tokens: 9 })],
    [null, undefined, [9]],
  );
});
