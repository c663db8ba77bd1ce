// Computes embeddings with the decoding and block sizes of a job. Blocks are always padded to full size, so an
// embedding is bitwise identical regardless of the other samples in its block. If the embedding is also the cache
// boundary of a job's first stage, both use the same feature cache key and share their results. On a GPU, a sample
// therefore takes the same position in its block as in a job (cache/block-positions.ts).

import { setImmediate as turn } from 'node:timers/promises';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { contentOf, readSampleFile, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import { plainSampleKey } from '@thaw/common/features/pack.ts';
import { tensorDigest, weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { EngineClass, PrefixProgram } from '@thaw/engine/engine.ts';
import {
  type EmbeddingSpec,
  embeddingDimension,
  l2Normalize,
  pooled,
  wholePrefix,
} from '@thaw/graph/embedding-output.ts';
import { loaderCoresMax } from '@thaw/tasks/modalities/loader-layout.ts';
import type { Content, FullLengthRow } from '@thaw/tasks/modalities/modality.ts';
import { lengthOf } from '@thaw/tasks/modalities/read-content.ts';
import { readText } from '@thaw/tasks/modalities/texts/read-text.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { hasFixedPositions, packBlocks, positionOfKey } from '@thaw/training/cache/block-positions.ts';
import { type EmbeddingCache, embeddingCache } from '@thaw/training/cache/embedding-cache.ts';
import type { Level } from '@thaw/training/cache/level.ts';
import { prefixKey } from '@thaw/training/cache/prefix-key.ts';
import { type Semaphore, semaphore } from '@thaw/training/data/semaphore.ts';
import type { Embedded, EmbeddingModel, SampleInput } from './messages.ts';
import { withContent } from './read-sample-input.ts';
import { openSizedModels, type SizedModels, withDeviceBlocks } from './sized-models.ts';

export interface EmbeddingRunner {
  readonly engineClass: EngineClass;
  /** Returns embeddings in order. Invalid samples are marked as unreadable instead of throwing. */
  embed(samples: readonly SampleInput[]): Promise<Embedded[]>;
}

interface Runner {
  readonly models: SizedModels;
  /** The layer that produces the embedding, with its pooling and normalization. */
  readonly embedding: EmbeddingSpec;
  /** The embedding dimension. */
  readonly width: number;
  readonly areTexts: boolean;
  /** The embedding cache; null if samples are computed individually. */
  readonly cache: EmbeddingCache | null;
  readonly hasFixedPositions: boolean;
  /** Limits the files in memory, because a GPU receives many blocks at once. */
  readonly withFile: Semaphore;
  /** The program for rows of each length in bytes. */
  readonly programs: Map<number, PrefixProgram>;
}

/** The result of a lookup: the cached embedding, or else the decoded sample. */
interface Found {
  readonly key: string | null;
  readonly vector?: Float32Array | undefined;
  readonly row?: FullLengthRow | undefined;
}

/** Opens a model that ends at the embedding layer, once per process. Throws SetupMissing or EngineUnavailable. */
export async function openEmbedder(given: EmbeddingModel, openEngine = createEngine): Promise<EmbeddingRunner> {
  const model = withDeviceBlocks(given);
  const { graph, weights, embedding, cacheDirectory } = model;
  const modality = modalityOf(model.task);
  const engine = await openEngine({
    kind: model.engine,
    threads: 1,
    gpus: model.gpus ?? 0,
    compileMode: model.compileMode,
  });
  const { engineClass } = engine;
  const models = await openSizedModels(engine.loadModel(graph, weights, modality.toInput(model.preprocessing)), model);
  const { blockSize } = models.usual;
  const runner: Runner = {
    models,
    embedding,
    width: embeddingDimension(graph, embedding),
    areTexts: modality.canBeInline === true,
    cache:
      cacheDirectory === null
        ? null
        : await embeddingCache(cacheDirectory, levelOf(model, engineClass, blockSize), model.origin),
    hasFixedPositions: hasFixedPositions(engineClass),
    withFile: semaphore(loaderCoresMax),
    programs: new Map(),
  };
  let first: Promise<Embedded[]> | undefined;
  return {
    engineClass,
    embed(samples) {
      // Later calls wait for the first, which verifies the cache, so that they do not repeat the verification.
      if (first) return first.then(() => embed(runner, samples));
      first = embed(runner, samples);
      return first;
    },
  };
}

/** The cache level of the pooled embeddings, before normalization. */
export function levelOf(model: EmbeddingModel, engineClass: EngineClass, blockSize: number): Level {
  const { graph, weights, embedding, cacheDirectory } = model;
  const { rules, canBeInline } = modalityOf(model.task);
  const partition = wholePrefix(graph);
  const width = embeddingDimension(graph, embedding);
  const isPooled = partition.boundaryFloats > width;
  // Texts are keyed by their tokens, so the tokenizer is not part of the level key.
  const settings = canBeInline ? { known: 'by tokens' } : model.preprocessing;
  const preprocessing = isPooled ? { ...settings, pooling: embedding.pooling } : settings;
  const digestCache = weightDigestCache(cacheDirectory === null ? {} : { cacheDirectory });
  const key = prefixKey({ graph, preprocessing, engineClass, blockSize, rules }, partition, (name) => {
    const tensor = weights.get(name);
    return tensor ? tensorDigest(tensor, digestCache) : '';
  });
  const name = isPooled ? `${embedding.layer} (${embedding.pooling})` : embedding.layer;
  return { key, name, rowBytes: width * Float32Array.BYTES_PER_ELEMENT };
}

async function embed(runner: Runner, samples: readonly SampleInput[]): Promise<Embedded[]> {
  const { models, embedding, cache } = runner;
  const found = await Promise.all(
    samples.map((one) =>
      runner.withFile(1, () => withContent(models, one, (content, timeRange) => find(runner, content, timeRange))),
    ),
  );
  const missing = found.filter((one) => typeof one !== 'string').filter(({ vector }) => !vector);
  const computed = await compute(runner, missing);
  const computedOf = (one: Found): Float32Array => computed.get(identityOf(one)) as Float32Array;
  const toCache = missing.flatMap((one) => (one.key === null ? [] : [[one.key, computedOf(one)] as const]));
  if (toCache.length > 0) await cache?.keep(new Map(toCache));
  return found.map((one): Embedded => {
    if (typeof one === 'string') return { kind: 'unreadable', reason: one };
    const vector = one.vector ?? computedOf(one);
    if (!vector.every(Number.isFinite)) return { kind: 'unreadable', reason: 'has NaN or infinity in its embedding' };
    const { cut } = one.row ?? {};
    const isCached = one.vector !== undefined;
    return {
      kind: 'embedded',
      vector: embedding.isNormalised ? l2Normalize(vector) : vector,
      isKept: isCached,
      ...(cut && { cut }),
    };
  });
}

/** Looks a sample up in the cache, and reads it if it is not there. Throws BadSample. */
async function find(
  { models, embedding, areTexts, cache }: Runner,
  content: Content,
  timeRange?: TimeRange,
): Promise<Found> {
  const tokens = areTexts ? await models.read({ bytes: normalizedText(content as Uint8Array, embedding) }) : undefined;
  const key = cache && (await keyOf(tokens?.bytes ?? content, timeRange));
  const vector = cache?.has(key) ? await cache.read(key) : undefined;
  return { key, vector, row: tokens ?? (vector ? undefined : await models.read({ bytes: content, timeRange })) };
}

function normalizedText(bytes: Uint8Array, { texts }: EmbeddingSpec): Uint8Array {
  if (texts === undefined) return bytes;
  const text = readText(bytes).trim();
  return Buffer.from(texts === 'lowered' ? text.toLowerCase() : text);
}

/** The sample's cache key; null for a video that is too large to hash. */
export async function keyOf(content: Content, timeRange?: TimeRange): Promise<string | null> {
  if (content instanceof Uint8Array) return plainSampleKey(contentOf(content), timeRange);
  const piece = typeof content === 'string' ? { file: content, bytes: await lengthOf(content) } : content;
  return piece.bytes > viewedBytesMax ? null : keyOf(await readSampleFile({ ...piece, content: undefined }), timeRange);
}

/** Duplicates are computed once. With fixed positions, each of them would need a block of its own. */
function identityOf(one: Found): string | Found {
  return one.key ?? one;
}

/** Computes each sample's pooled embedding, by identityOf(), batching samples of equal length. */
async function compute(runner: Runner, missing: readonly Found[]): Promise<Map<string | Found, Float32Array>> {
  const { models, programs, cache } = runner;
  const vectors = new Map<string | Found, Float32Array>();
  const distinct = [...new Map(missing.map((one) => [identityOf(one), one])).values()];
  const bytesOf = ({ row }: Found): Uint8Array => (row as FullLengthRow).bytes;
  for (const rowBytes of new Set(distinct.map((one) => bytesOf(one).length))) {
    const { model, blockSize: defaultBlockSize } = models.sized(rowBytes);
    const blockSize = cache ? defaultBlockSize : 1;
    const program =
      programs.get(rowBytes) ?? model.prefixProgram({ from: null, targets: [wholePrefix(model.graph)], blockSize });
    programs.set(rowBytes, program);
    const positionOf = runner.hasFixedPositions
      ? (one: Found) => positionOfKey(one.key ?? contentOf(bytesOf(one)), blockSize)
      : undefined;
    const sameSize = distinct.filter((one) => bytesOf(one).length === rowBytes);
    for (const block of packBlocks(sameSize, { blockSize, positionOf })) {
      const positioned = block.map((one, i) => [positionOf?.(one) ?? i, one] as const);
      const input = new Uint8Array(blockSize * rowBytes);
      for (const [i, one] of positioned) input.set(bytesOf(one), i * rowBytes);
      const outputs = program.run(input)[0] as Float32Array;
      const floats = outputs.length / blockSize;
      for (const [i, one] of positioned) {
        vectors.set(identityOf(one), embeddingOf(runner, bytesOf(one), outputs.subarray(i * floats, (i + 1) * floats)));
      }
      // Lets the next request's samples advance to the decoder.
      await turn();
    }
  }
  return vectors;
}

/** Pools one sample's output. For a text, padding positions are excluded. */
function embeddingOf({ embedding, width, areTexts }: Runner, bytes: Uint8Array, output: Float32Array): Float32Array {
  const padding = areTexts ? new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4).indexOf(-1) : -1;
  return pooled(padding > 0 ? output.subarray(0, padding * width) : output, width, embedding.pooling);
}
