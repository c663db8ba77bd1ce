// Puts what trainers fetch into the blob store, creates the folder that they share, and makes the plan for the core.
// Equal jobs get equal digests.

import { mkdir } from 'node:fs/promises';
import { canonicalJson, type Digest } from '@thaw/common/data/digest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import { writeAsStored } from '@thaw/common/tensors/safetensors.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { BlobStore } from './adapters/blob-store.ts';
import { weightBlobs } from './weight-blobs.ts';

export async function storeArtifacts(prepared: PreparedJob, blobs: BlobStore): Promise<JobPlan> {
  const { job, graph, oldGraph, manifest, weights, dataRoot, sharedFolder, sharedBucket, plan } = prepared;
  const weightsDigests: Digest[] = [];
  for (const values of weightBlobs(graph, weights)) weightsDigests.push(await blobs.put(writeAsStored(values)));
  return {
    ...plan,
    artifacts: {
      job: await blobs.put(canonicalJson(job)),
      graph: await blobs.put(canonicalJson(graph)),
      manifest: await blobs.put(writeManifest(manifest)),
      ...(oldGraph && { oldGraph: await blobs.put(canonicalJson(oldGraph)) }),
      weights: weightsDigests,
      ...(prepared.servedState && { served: await blobs.put(prepared.servedState) }),
      dataRoot,
      ...(sharedFolder !== undefined && { sharedFolder: sharedBucket ? sharedFolder : await made(sharedFolder) }),
    },
  };
}

async function made(folder: string): Promise<string> {
  await mkdir(folder, { recursive: true }).catch((thrown: unknown) => {
    throw storageFailed(thrown, folder, 'making the folder of trainers.cache.shared');
  });
  return folder;
}
