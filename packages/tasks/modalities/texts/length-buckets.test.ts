import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyTexts } from '../../../../test/support/fixtures/tiny-texts.ts';
import type { FullLengthReader } from '../modality.ts';
import { inferenceLengthMax, openFullLengthTexts } from './length-buckets.ts';
import { wordTokenizer, writtenTokenizer } from './testing/written-tokenizer.ts';
import { textModality } from './texts.ts';

/** A model trained with a sequence length of 16, whose context length is 40. */
function aGraph(): Graph {
  const layers = new Map<string, Layer>();
  const add = (path: string, kind: string, config: object, ...inputs: string[]) =>
    addLayer(layers, { path, kind, config: { ...config }, inputs }).path;
  const input = add('text', 'InputLayer', { batch_input_shape: [null, 16] });
  const tokens = add('tokens', 'Embedding', { input_dim: 257, output_dim: 4 }, input);
  const output = add('places', 'Positions', { input_dim: 40 }, tokens);
  return { version: graphVersion, layers: [...layers.values()], input, output };
}

async function aReader(context: TestContext, settings: { readonly hasWords?: true } = {}) {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const [tokenizer = '', config = ''] = ['tokenizer.json', 'tokenizer_config.json'].map((name) =>
    path.join(folder, 'bert', name),
  );
  const known = { tokens: 16, tokenizer: { tokenizer, config }, ...settings };
  return { known, reader: (await openFullLengthTexts(known, aGraph())) as FullLengthReader };
}

test('a text is padded to the smallest length bucket that fits, and truncation is reported', async (context) => {
  const { reader } = await aReader(context);
  for (const [letters, length, cut] of [
    [3, 16],
    [16, 16],
    [17, 32],
    [33, 40],
    [40, 40],
    [41, 40, { tokens: 41, read: 40 }],
  ] as const) {
    const row = await reader.read({ bytes: Buffer.from('x'.repeat(letters)) });
    assert.deepEqual([row.bytes.length / 4, row.cut], [length, cut]);
    const { graph, reader: fixed } = reader.sized(row.bytes.length);
    assert.deepEqual([fixed.rowBytes, graph.layers.at(-1)?.outputShape], [4 * length, [length, 4]]);
  }
});

test('token classification truncates a long text at a word boundary', async (context) => {
  const { known, reader } = await aReader(context, { hasWords: true });
  const text = Buffer.from('seven letters '.repeat(4).trim());
  const { cut } = await reader.read({ bytes: text });
  assert.deepEqual(cut, { tokens: 55, read: 33 });
  const words = await textModality.wordsOf?.(text, known, aGraph());
  assert.deepEqual([words?.length, words?.at(-1)?.end], [5, 33]);
});

test("inference accepts texts up to the model's context length, or its fixed input length", () => {
  const fixed = layerChain([16], ['end', 'Dense', { units: 2 }]);
  const free = layerChain([16], ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }]);
  assert.deepEqual(
    [aGraph(), fixed, free].map((graph) => inferenceLengthMax(16, graph)),
    [40, 16, 4096],
  );
  assert.equal(inferenceLengthMax(48, aGraph()), 48);
});

test('token ID 0 is not mistaken for padding at inference', async (context) => {
  const signs = { type: 'RobertaProcessing', cls: ['<s>', 0], sep: ['</s>', 1] };
  const tokenizer = await writtenTokenizer(context, {
    ...wordTokenizer('<s>', '</s>', 'a', '?'),
    post_processor: signs,
  });
  const read = async (text: string, settings: object) => {
    const reader = await openFullLengthTexts({ tokens: 6, tokensMax: 6, tokenizer, ...settings }, aGraph());
    const { bytes, cut } = await (reader as FullLengthReader).read({ bytes: Buffer.from(text) });
    return [new Int32Array(bytes.buffer).join(' '), cut];
  };
  assert.deepEqual(await read('a\nb', { hasPairs: true }), ['0 2 1 1 3 1', undefined]);
  assert.deepEqual(await read('a '.repeat(9), { hasWords: true }), ['0 2 2 2 2 1', { tokens: 11, read: 6 }]);
});
