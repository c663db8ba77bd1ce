// Finds models in huggingface_hub's local cache (HF_HUB_CACHE), which stores files by digest in blobs/ and links to
// them from snapshots/COMMIT/. Thaw never writes there, and verifies these files like downloads.
// https://huggingface.co/docs/huggingface_hub/guides/manage-cache

import { createHash } from 'node:crypto';
import { readdir, readFile, readlink, stat } from 'node:fs/promises';
import path from 'node:path';
import type { ListedFile } from './hub-listing.ts';
import { type HubName, isCommit } from './hub-name.ts';

export function clientBlob(cache: string, repository: string, { sha256, blob }: ListedFile): string {
  return path.join(folderOf(cache, repository), 'blobs', sha256 ?? blob);
}

/**
 * The commit that a revision had when huggingface_hub last resolved it, with the downloaded files. Null if there
 * are no weights among them that Thaw reads.
 */
export async function clientCommit(
  cache: string,
  { repository, revision }: HubName,
): Promise<{ readonly commit: string; readonly files: ListedFile[] } | null> {
  const folder = folderOf(cache, repository);
  const commit = isCommit(revision)
    ? revision
    : await readFile(path.join(folder, 'refs', revision), 'utf8').then(
        (text) => text.trim(),
        () => '',
      );
  if (!isCommit(commit)) return null;
  const snapshot = path.join(folder, 'snapshots', commit);
  const names = await readdir(snapshot).catch(() => []);
  const found = await Promise.all(names.map((name) => listedAs(name, path.join(snapshot, name)).catch(() => null)));
  const files = found.filter((file) => file !== null);
  return files.some(({ name }) => name.endsWith('.safetensors')) ? { commit, files } : null;
}

function folderOf(cache: string, repository: string): string {
  return path.join(cache, `models--${repository.replace('/', '--')}`);
}

/** A file's size and digests, from its symlink's target; null if the target is not a blob. */
async function listedAs(name: string, link: string): Promise<ListedFile | null> {
  const digest = path.basename(await readlink(link));
  const { size: bytes } = await stat(link);
  if (/^[0-9a-f]{40}$/.test(digest)) return { name, bytes, sha256: null, blob: digest };
  return /^[0-9a-f]{64}$/.test(digest) ? { name, bytes, sha256: digest, blob: pointerBlob(digest, bytes) } : null;
}

/** The Git blob ID of a large file's LFS pointer. */
function pointerBlob(sha256: string, bytes: number): string {
  const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${sha256}\nsize ${bytes}\n`;
  return createHash('sha1').update(`blob ${pointer.length}\0${pointer}`).digest('hex');
}
