// The size limits of feature folders. They depend on the machine, which affects only a job's speed.

import { existsSync, type StatsFs, statfsSync } from 'node:fs';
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

/** The kubelet evicts pods when less than 10% or 15% of the node's disk is free. The rest is for downloads and logs. */
const nodeReserveShare = 0.2;
/** A pod may always take this share of the available space, because a large disk can have a lower threshold. */
const podShareMin = 1 / 16;

/** The budget of a pod's cache. Even a disk request does not guarantee room, because the scheduler does not count images. */
export function podBudget(bytesMax: number, volumeBytes: number): FolderBudget {
  return ({ usedBytes, freeBytes }) => {
    const availableBytes = usedBytes + freeBytes;
    return Math.min(bytesMax, Math.max(availableBytes - nodeReserveShare * volumeBytes, podShareMin * availableBytes));
  };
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
  const { bavail, bsize } = volumeOf(folder);
  return bavail * bsize;
}

export function volumeBytesAt(folder: string): number {
  const { blocks, bsize } = volumeOf(folder);
  return blocks * bsize;
}

function volumeOf(folder: string): StatsFs {
  return existsSync(folder) ? statfsSync(folder) : volumeOf(path.dirname(folder));
}
