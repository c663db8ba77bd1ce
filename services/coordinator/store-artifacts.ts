// Stores the artifacts that trainers download, creates the shared cache folder and builds the core's plan. Identical
// jobs get identical digests.

import { mkdir } from 'node:fs/promises';
import { canonicalJson, type Digest } from '@thaw/common/data/digest.ts';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { piecesAsStored } from '@thaw/common/tensors/safetensors.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import { weightsCacheKey } from '@thaw/common/tensors/weight-digests.ts';
import { adapterKernels } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { fedWeights } from '@thaw/graph/weights/fed-weights.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { checkedTestStride } from '@thaw/job/remote-data.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { BlobStore } from '@thaw/results/output-folder/blob-store.ts';

export interface StoreOptions {
  readonly blobs: BlobStore;
  /** Cached blob digests from earlier runs, if available. */
  readonly findings?: DigestCache | null;
  /** Whether to store known blobs lazily, because local trainers already have them in their cache. */
  readonly offers?: boolean;
}

/** A blob is closed once it has this many values. */
const blobFloats = 2 ** 27;

export async function storeArtifacts(prepared: PreparedJob, storing: StoreOptions): Promise<JobPlan> {
  const { blobs } = storing;
  const { job, graph, previousGraph, manifest, weights, dataRoot, sharedFolder, sharedBucket, plan } = prepared;
  const weightsDigests: Digest[] = [];
  for (const values of weightBlobs(graph, weights)) weightsDigests.push(await storeWeights(values, storing));
  if (prepared.earlierPrints) await blobs.put(prepared.earlierPrints);
  const testStride = checkedTestStride(job, plan.samples.test);
  return {
    ...plan,
    ...(testStride > 1 && { checkedTestSamples: Math.ceil(plan.samples.test / testStride) }),
    artifacts: {
      job: await blobs.put(canonicalJson(job)),
      graph: await blobs.put(canonicalJson(graph)),
      manifest: await blobs.put(writeManifest(manifest)),
      ...(previousGraph && { previousGraph: await blobs.put(canonicalJson(previousGraph)) }),
      weights: weightsDigests,
      ...(prepared.servedState && { served: await blobs.put(prepared.servedState) }),
      ...(job.data.earlierPrints && { earlierPrints: job.data.earlierPrints }),
      dataRoot,
      ...(sharedFolder !== undefined && {
        sharedFolder: sharedBucket ? sharedFolder : await ensureFolder(sharedFolder),
      }),
    },
  };
}

async function storeWeights(weights: Weights, { blobs, findings, offers = false }: StoreOptions): Promise<Digest> {
  const pieces = () => piecesAsStored(weights);
  const facts = findings && weightsCacheKey(weights);
  if (!facts) return blobs.putPieces(pieces());
  const key = findings.keyOf({ query: 'blob', facts });
  const known = findings.find(key) as Digest | undefined;
  if (known && offers) blobs.offer(known, pieces);
  if (known && (offers || (await blobs.keep(known)))) return known;
  const digest = await blobs.putPieces(pieces());
  if (digest !== known) findings.keep(key, digest);
  return digest;
}

async function ensureFolder(folder: string): Promise<string> {
  await mkdir(folder, { recursive: true }).catch(failStorage(folder, 'creating the folder of trainers.cache.shared'));
  return folder;
}

/**
 * Groups the weights into blobs. Weights that trainers use in place, without a copy, come first in layer order. The
 * same model yields the same blobs in every job.
 */
export function weightBlobs(graph: Graph, weights: Weights): Weights[] {
  const adapterWeights = new Set(graph.adapters?.flatMap(adapterKernels));
  // Randomly initialized weights are stored separately from the pretrained ones, which other jobs share.
  const isRandomlyInitialized = (name: string): boolean => name.startsWith('head/') || adapterWeights.has(name);
  const inGraph = new Set(graph.layers.flatMap((layer) => layer.weights.map(({ name }) => name)));
  const fed = fedWeights(graph);
  const select = (is: (name: string) => boolean): Weights => new Map([...weights].filter(([name]) => is(name)));
  const oldClassifier = select((name) => !inGraph.has(name));
  return [
    ...splitIntoBlobs(
      [...fed].filter((name) => !isRandomlyInitialized(name)).map((name) => [name, weights.get(name) as Tensor]),
    ),
    select((name) => !isRandomlyInitialized(name) && inGraph.has(name) && !fed.has(name)),
    select(isRandomlyInitialized),
    ...(oldClassifier.size > 0 ? [oldClassifier] : []),
  ];
}

function splitIntoBlobs(tensors: readonly (readonly [string, Tensor])[]): Weights[] {
  const parts: Map<string, Tensor>[] = [];
  let floats = blobFloats;
  for (const [name, tensor] of tensors) {
    if (floats >= blobFloats) parts.push(new Map());
    floats = (floats >= blobFloats ? 0 : floats) + elementsOf(tensor.shape);
    parts.at(-1)?.set(name, tensor);
  }
  return parts;
}
