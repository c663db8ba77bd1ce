import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { contentOf, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import { type EmbeddingSpec, lastTokenStates, upToEmbedding, wholePrefix } from '@thaw/graph/embedding-output.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { samplePositions } from '@thaw/training/cache/block-positions.ts';
import { prefixKey, weightDigests } from '@thaw/training/cache/prefix-key.ts';
import { tinyTextModel } from '@thaw/training/testing/prepared-tiny-job.ts';
import {
  randomPixels,
  randomWeights,
  smallGraph,
  smallPreprocessing,
  smallSide,
} from '@thaw/training/testing/small-model.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { keyOf, levelOf, openEmbedder } from './embedding-runner.ts';
import type { Embedded, EmbeddingModel } from './messages.ts';

const layer = 'backbone/block1_relu';
const ofImages: EmbeddingModel = {
  graph: upToEmbedding(smallGraph(), layer),
  weights: randomWeights(smallGraph()),
  preprocessing: smallPreprocessing,
  task: 'imageClassification',
  loss: plainCrossEntropy,
  engine: 'cpu',
  cacheDirectory: null,
  embedding: { layer, pooling: 'mean', isNormalised: false },
};
const folder = await temporaryFolder({ after });
let ofTexts: EmbeddingModel;

before(async () => {
  const model = await tinyTextModel(folder);
  const embedding: EmbeddingSpec = { layer: lastTokenStates(model.graph), pooling: 'mean', isNormalised: false };
  ofTexts = { ...model, graph: upToEmbedding(model.graph, embedding.layer), embedding, cacheDirectory: null };
});

const image = (id: string): Promise<Uint8Array> =>
  sharp(randomPixels(id), { raw: { width: smallSide, height: smallSide, channels: 3 } })
    .png()
    .toBuffer();
const placed = (model: EmbeddingModel, embedding: Partial<EmbeddingSpec>) => ({
  ...model,
  embedding: { ...model.embedding, ...embedding },
});
const vectorOf = (found: Embedded | undefined): number[] => (found?.kind === 'embedded' ? [...found.vector] : []);
const areKept = (found: readonly Embedded[]) => found.map((one) => one.kind === 'embedded' && one.isKept);

/** Each channel's values at the first positions of the model's output for a sample. */
async function channelsOf(
  { graph, weights, task }: EmbeddingModel,
  row: Uint8Array,
  places: number,
): Promise<number[][]> {
  const toInput =
    task === 'imageClassification' ? imageInput(smallPreprocessing) : textModality.toInput({ tokens: 16 });
  const model = (await createEngine({ kind: 'cpu', threads: 1, gpus: 0 })).loadModel(graph, weights, toInput);
  const [output = []] = model.prefixProgram({ from: null, targets: [wholePrefix(graph)], blockSize: 1 }).run(row);
  model.dispose();
  const width = graph.layers.at(-1)?.outputShape.at(-1) as number;
  return Array.from({ length: width }, (_, channel) => [...output].filter((_, i) => i % width === channel).slice(0, places)); // biome-ignore format: one line of thought
}

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value) / values.length;

function assertNear(found: readonly number[], expected: readonly number[]): void {
  const isNear = found.every((value, i) => Math.abs(value - (expected[i] as number)) < 1e-5);
  assert.ok(isNear && found.length === expected.length, `${found}; expected ${expected}`);
}

test('an image embedding is pooled over the feature map, and L2-normalized on request', async () => {
  const channels = await channelsOf(ofImages, randomPixels('b'), smallSide ** 2);
  const means = channels.map(mean);
  const samples = [await image('a'), Buffer.from('no picture'), await image('b')];
  for (const [embedding, expected] of [
    [{}, means],
    [{ pooling: 'max' }, channels.map((values) => Math.max(...values))],
    [{ isNormalised: true }, means.map((value) => value / Math.hypot(...means))],
  ] as const) {
    const [, bad, last] = await (await openEmbedder(placed(ofImages, embedding))).embed(samples);
    assertNear(vectorOf(last), expected);
    assert.match(bad?.kind === 'unreadable' ? bad.reason : '', /^cannot be decoded: /);
  }
});

test("an image's embedding comes from the cache when the same image is embedded again with the same model", async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const [a, b] = [await image('a'), await image('b')];
  const file = path.join(cacheDirectory, 'both');
  await writeFiles(cacheDirectory, { both: Buffer.concat([a, b]) });
  const model = { ...ofImages, cacheDirectory };
  const first = await openEmbedder(model);
  const computed = await first.embed([a, b]);
  const again = await first.embed([{ file, offset: a.length, bytes: b.length }, a]);
  assert.deepEqual([areKept(computed), areKept(again)], [[false, false], [true, true]]); // biome-ignore format: a table
  assert.deepEqual(again.map(vectorOf), computed.map(vectorOf).reverse());
  assertNear(vectorOf(computed[1]), (await channelsOf(ofImages, randomPixels('b'), smallSide ** 2)).map(mean));

  const name = 'backbone/block1_bn/beta';
  const otherWeights = new Map([...model.weights, [name, { shape: [6], data: new Float32Array(6) }]]);
  for (const [other, isKept] of [
    [placed(model, { pooling: 'max' }), false],
    [{ ...model, weights: otherWeights }, false],
    [placed(model, { isNormalised: true }), true],
  ] as const) {
    const { embed } = await openEmbedder(other);
    assert.deepEqual(areKept((await Promise.all([embed([a]), embed([b])])).flat()), [false, isKept]);
  }
});

const engineClass = { engine: 'cpu' } as EngineClass;

test('embeddings use the same cache key as the features that training caches for the same layer', () => {
  const [graph, { weights, preprocessing }] = [smallGraph(), ofImages];
  const facts = { graph, preprocessing, engineClass, blockSize: 32, rules: imageModality.rules };
  const key = prefixKey(facts, partitionFor(graph, ['head/dense/kernel']), weightDigests(weights));
  const model = { ...placed(ofImages, { layer: 'head/pool' }), graph: upToEmbedding(graph, 'head/pool') };
  assert.deepEqual(levelOf(model, engineClass, 32), { key, name: 'head/pool', rowBytes: 8 * 4 });
});

test('the cache key of text embeddings does not depend on the tokenizer path', () => {
  const moved = { ...ofTexts, preprocessing: { ...ofTexts.preprocessing, tokenizer: 'elsewhere' } };
  assert.deepEqual(levelOf(moved, engineClass, 32), levelOf(ofTexts, engineClass, 32));
});

test("a video embedding's cache key is a hash of the video's content, unless the video is too large to hash", async () => {
  await writeFiles(folder, { video: 'abc', archive: '..abc.' });
  const [file, archive] = [path.join(folder, 'video'), path.join(folder, 'archive')];
  const key = await keyOf(Buffer.from('abc'));
  const contents = [file, { file: archive, offset: 2, bytes: 3 }, { file, offset: 0, bytes: viewedBytesMax + 1 }];
  assert.deepEqual(await Promise.all(contents.map((one) => keyOf(one))), [key, key, null]);
  assert.notEqual(await keyOf(archive), key);
});

test('an image whose embedding contains NaN is reported as unreadable', async () => {
  const nothing = { shape: [6], data: new Float32Array(6).fill(Number.NaN) };
  const weights = new Map([...ofImages.weights, ['backbone/block1_bn/beta', nothing]]);
  const graph = upToEmbedding(smallGraph(), 'backbone/block1_bn');
  const { embed } = await openEmbedder({ ...placed(ofImages, { layer: graph.output }), graph, weights });
  const [found] = await embed([await image('a')]);
  assert.ok(found?.kind === 'unreadable');
  assert.match(found.reason, /NaN/);
});

test('padding is excluded from a text embedding, and truncation is reported', async () => {
  const row = new Int32Array(16).fill(-1);
  row.set(Buffer.from('abc'));
  const channels = await channelsOf(ofTexts, new Uint8Array(row.buffer), 3);
  const samples = ['x'.repeat(60), 'abc', 'x'.repeat(48)].map((text) => Buffer.from(text));
  const [long, short, whole] = await (await openEmbedder(ofTexts)).embed(samples);
  assertNear(vectorOf(short), channels.map(mean));
  assert.deepEqual(long, { ...whole, cut: { tokens: 60, read: 48 } });
  assert.deepEqual([vectorOf(whole).length, whole && 'cut' in whole], [8, false]);
});

for (const [change, same] of [
  [undefined, ' Abc '],
  ['trimmed', 'Abc'],
  ['lowered', 'abc'],
] as const) {
  test(`the text " Abc " gets the embedding of "${same}" if the model's input is configured as ${change ?? 'unchanged'}`, async () => {
    const [expected] = await (await openEmbedder(ofTexts)).embed([Buffer.from(same)]);
    const { embed } = await openEmbedder(placed(ofTexts, { texts: change }));
    assert.deepEqual(await embed([Buffer.from(' Abc ')]), [expected]);
    assert.equal(vectorOf(expected).length, 8);
  });
}

/** An engine that claims to be a GPU. Every output of a row is the row's position, as if rounding depended on it. */
const positionEngine: typeof createEngine = async (options) => {
  const engine = await createEngine(options);
  return {
    ...engine,
    engineClass: { ...engine.engineClass, device: 'GPU' },
    loadModel(...given) {
      const model = engine.loadModel(...given);
      const floats = wholePrefix(model.graph).boundaryFloats;
      return {
        ...model,
        prefixProgram: (wanted) => ({
          ...model.prefixProgram(wanted),
          run: () => [Float32Array.from({ length: wanted.blockSize * floats }, (_, i) => Math.floor(i / floats))],
        }),
      };
    },
  };
};

test('on a GPU, an image has the same batch position during embedding as during training', async (context) => {
  const model = { ...ofImages, cacheDirectory: await temporaryFolder(context) };
  const images = await Promise.all([...'abcdefghijkla'].map(image));
  const train = { ids: [], paths: [], labels: [], byteLengths: [], contents: images.map(contentOf) };
  const manifest = { sets: { train, validation: train, test: train } };
  const inJob = samplePositions({ manifest, data: { augment: [] }, seed: 0 }, 32);
  const first = await (await openEmbedder(model, positionEngine)).embed(images);
  assert.deepEqual(
    first.map((one) => vectorOf(one)[0]),
    images.map((_, index) => inJob({ set: 'train', index, view: 0 })),
  );
  for (const [openEngine, isCached] of [
    [createEngine, false],
    [positionEngine, true],
  ] as const) {
    const { embed } = await openEmbedder(model, openEngine);
    await embed(images.slice(5, 7));
    assert.deepEqual(areKept(await embed(images.slice(0, 1))), [isCached]);
  }
});
