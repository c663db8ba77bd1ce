// Copies the trained model and its card to the bucket of `output.modelUri`. They contain no samples. The folder belongs to
// the first job that claims it, by name, so that a copied job file cannot replace another job's model.

import { createReadStream } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { deleteObject, isMarkedObject, writeObject } from '@thaw/fetching/write-object.ts';
import { modelFolderFiles, resultFiles } from '@thaw/results/result-files.ts';
import { z } from 'zod';

export const modelUriField = 'spec.output.modelUri';
const claimName = '.thaw-model.json';
const claimSchema = z.object({ version: z.literal(1), job: z.string(), files: z.array(z.string()) });
type Claim = z.infer<typeof claimSchema>;
const marked = { hasChecksum: true, isMarked: true };

/** Tests the permissions before training, and leaves an earlier model as it is. Throws OutputConflict or the errors of a bucket. */
export async function claimModelFolder(root: BucketRoot, job: string): Promise<void> {
  await writeClaim(root, (await ownFiles(root, job)).claim);
}

/** Replaces the job's earlier model. Throws like claimModelFolder(). */
export async function uploadModel(root: BucketRoot, job: string, out: string): Promise<void> {
  const { modelFolder, card } = resultFiles(out);
  const entries = await readdir(modelFolder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => path.join(entry.parentPath, entry.name));
  const sources = new Map([
    [path.basename(card), card],
    ...files.map((file) => [path.relative(modelFolder, file), file] as const),
  ]);
  const { claim, existing } = await ownFiles(root, job, [...sources.keys()]);
  await writeClaim(root, claim);
  // Inference opens the folder only if it has this file, so it never reads a mixture of two models.
  const last = modelFolderFiles('').report;
  const outdated = claim.files.filter((name) => existing.has(name) && (name === last || !sources.has(name)));
  for (const name of outdated.sort((a, b) => Number(b === last) - Number(a === last)))
    await deleteObject(root, name, modelUriField);
  for (const [name, file] of [...sources].sort(([a], [b]) => Number(a === last) - Number(b === last)))
    await writeObject(root, name, createReadStream(file), modelUriField, marked);
}

/** Returns the job's claim with the `added` files. Throws OutputConflict if one of its files is someone else's. */
async function ownFiles(root: BucketRoot, job: string, added: readonly string[] = []) {
  const existing = new Set<string>();
  await listFolder(root, '', { field: modelUriField, isFlat: false, objectsMax: 1000 }, ({ objects }) => {
    for (const object of objects) if (object.bytes > 0) existing.add(object.path);
  });
  const refuse = (found: string): never => {
    throw new ThawError(
      'OutputConflict',
      `${modelUriField}: ${root.shown} ${found}; delete it, or choose an empty folder`,
    );
  };
  const earlier = existing.has(claimName) ? await readClaim(root) : null;
  if (earlier === null && existing.size > 0) refuse('has objects that Thaw has not written');
  if (earlier && earlier.job !== job) refuse(`has the model of the job "${earlier.job}"`);
  const claim: Claim = { version: 1, job, files: [...new Set([...(earlier?.files ?? []), ...added])] };
  for (const name of claim.files.filter((one) => existing.has(one)))
    if (!(await isMarkedObject(root, name, modelUriField))) refuse(`has a ${name} that Thaw has not written`);
  return { claim, existing };
}

async function readClaim(root: BucketRoot): Promise<Claim | null> {
  if (!(await isMarkedObject(root, claimName, modelUriField))) return null;
  const { bytes } = await readRemote(root.fileAt(claimName), modelUriField, { bytesMax: 2 ** 20 });
  return claimSchema.safeParse(JSON.parse(bytes.toString())).data ?? null;
}

function writeClaim(root: BucketRoot, claim: Claim): Promise<void> {
  return writeObject(root, claimName, [JSON.stringify(claim)], modelUriField, marked);
}
