// The size limits of feature folders. They depend on the machine, which affects only a job's speed.

import { existsSync, statfsSync } from 'node:fs';
import path from 'node:path';

export interface FolderSpace {
  /** Bytes of all cached features in the folder. */
  readonly usedBytes: number;
  /** Free bytes on the folder's volume. */
  readonly freeBytes: number;
  /** Bytes of the job's features, including those that are cached already, and of recently used ones. */
  readonly neededBytes: number;
}

/** Returns the maximum size of a folder in bytes. */
export type FolderBudget = (space: FolderSpace) => number;

/** The size up to which a cache keeps the features of earlier jobs. */
export const diskCacheBytesDefault = 10 * 2 ** 30;

/**
 * The budget of a machine's cache, unless `givenBytes` sets one. It grows for a job with more features than the default
 * size, up to half of the available space. It does not shrink again, so a small job cannot evict a large one at once.
 */
export function machineBudget(givenBytes?: number): FolderBudget {
  return ({ usedBytes, freeBytes, neededBytes }) =>
    givenBytes ?? Math.min(Math.max(diskCacheBytesDefault, usedBytes, neededBytes), (usedBytes + freeBytes) / 2);
}

/** The fraction of a workspace volume's space that features may take. The rest is for checkpoints and trained models. */
export const workspaceShare = 0.75;

/** The budget of the workspace volume's cache. Like a machine's, it grows only for a job that needs it. */
export const workspaceBudget: FolderBudget = ({ usedBytes, freeBytes, neededBytes }) =>
  Math.min(Math.max((usedBytes + freeBytes) / 4, usedBytes, neededBytes), workspaceShare * (usedBytes + freeBytes));

/** The budget of the folder that `trainers.cache.shared` names. */
export const sharedFolderBudget: FolderBudget = ({ usedBytes, freeBytes }) => 0.95 * (usedBytes + freeBytes);

/** The free bytes on the volume of a folder, which need not exist yet. */
export function freeBytesAt(folder: string): number {
  if (!existsSync(folder)) return freeBytesAt(path.dirname(folder));
  const { bavail, bsize } = statfsSync(folder);
  return bavail * bsize;
}
