// Recognizes tar files by name.

import { kindOf } from '../../storage/mounts.ts';
import { expandPath } from '../brace-expansion.ts';

export function isTar(file: string): boolean {
  return /\.tar$/i.test(file);
}

/** Whether a file is a compressed tar. */
export function isCompressedTar(file: string): boolean {
  return /\.(tar\.(gz|bz2|xz|zst|lz4?|z)|tgz|tbz2?|txz|tzst)$/i.test(file);
}

/** Whether an absolute path is an existing tar or a brace pattern of tars (train-{000..099}.tar). */
export function namesTars(location: string): boolean {
  return isTar(location) && (kindOf(location) !== null || expandPath(location) !== null);
}
