// Builds a manifest from the listed samples, their splits and their file digests or stamps. Rows are in byte order of
// the ids.

import { createHash } from 'node:crypto';
import path from 'node:path';
import { type PieceColumn, PieceList, textColumn } from '@thaw/common/data/columns.ts';
import { digestOf } from '@thaw/common/data/digest.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import {
  contentDigits,
  type DataManifest,
  type SampleColumns,
  type SplitName,
  splitNames,
} from '@thaw/common/data/manifest.ts';
import type { FileDigestColumn, StampedFiles } from './digests/digest-files.ts';
import { remapClasses } from './formats/annotations/classes/remap-classes.ts';
import type { ListedSample, SampleList } from './sample-list.ts';
import { perSplit } from './splits/per-split.ts';
import type { Assignment } from './splits/related-samples.ts';

export interface ManifestParts {
  readonly listed: SampleList;
  /** The split of each sample. */
  readonly sets: Assignment;
  /** Each sample's fold in a head search, if its group determines that. */
  readonly folds?: Uint8Array | undefined;
  /** Returns the name of a sample's group. Absent if the manifest needs no groups. */
  readonly groupOf?: ((sample: ListedSample) => string | undefined) | undefined;
  readonly classes: readonly string[];
  /** Returns a label's class index or regression target. */
  readonly labelOf: (label: string) => number;
  readonly files: FileDigestColumn | StampedFiles;
  readonly root: string;
  /** Returns the path to store for a file. Default: its path below the root. */
  readonly pathOf?: ((file: string) => string) | undefined;
}

/** Number of characters that are added to the digest at a time. */
const hashedCharacters = 64 * 1024;

export function makeManifest(parts: ManifestParts): DataManifest {
  const { listed, sets, classes, labelOf, files } = parts;
  // A numeric label is hashed as written, unless its value depends on the column's notation.
  const hashedLabel = (label: string): string =>
    classes.length > 0 || Number(label) === labelOf(label) ? label : String(labelOf(label));
  const order = listed.ids.order().filter((index) => sets[index] !== null);
  const { skeleton } = listed;
  const hash = createHash('sha256').update(JSON.stringify(skeleton ? [classes, skeleton] : classes));
  let text = '';
  for (const index of order) {
    const { id, label, timeRange } = listed.at(index) as ListedSample;
    const known = [id, hashedLabel(label), sets[index], portableIdentity(files, index)];
    if (listed.hasAnnotations) known.push(digestOf(annotationsAt(parts, index)));
    if (parts.folds) known.push(parts.folds[index]);
    text += JSON.stringify(timeRange ? [...known, timeRange.start, timeRange.end] : known);
    if (text.length < hashedCharacters) continue;
    hash.update(text);
    text = '';
  }
  const columnsOf = (set: SplitName): SampleColumns => {
    const indices = order.filter((index) => sets[index] === set);
    return columnsAt(indices, parts);
  };
  const columns = perSplit(columnsOf);
  const digest = `sha256:${hash.update(text).digest('hex')}`;
  return {
    classes,
    ...(skeleton && { skeleton }),
    sets: columns,
    digest,
    ...('stamps' in files && { stampsDigest: stampsDigest(digest, columns) }),
  };
}

/** Returns an identity of a sample's file that is the same on every machine. */
function portableIdentity(files: FileDigestColumn | StampedFiles, index: number): string | number | undefined {
  if (!('stamps' in files)) return files.digests.at(index);
  return files.isFromServer ? files.stamps.at(index) : files.bytes[index];
}

function stampsDigest(digest: string, sets: Readonly<Record<SplitName, SampleColumns>>): string {
  const hash = createHash('sha256').update(digest);
  for (const set of splitNames) for (const stamp of sets[set].stamps ?? []) hash.update(stamp);
  return `sha256:${hash.digest('hex')}`;
}

function columnsAt(indices: Uint32Array, parts: ManifestParts): SampleColumns {
  const { listed, labelOf, files, folds, groupOf, root, pathOf = (file) => pathBelow(root, file) } = parts;
  const at = (index: number): ListedSample => listed.at(index) as ListedSample;
  const { timeRanges, offsets } = listed;
  const ids = textColumn(indices, (index) => at(index).id);
  const paths = textColumn(indices, (index) => pathOf(at(index).file));
  const groups = groupOf && textColumn(indices, (index) => groupOf(at(index)) ?? '');
  return {
    ids,
    paths: paths.equals(ids) ? ids : paths,
    labels: Float64Array.from(indices, (index) => labelOf(at(index).label)),
    byteLengths: files.bytes.some(Number.isNaN)
      ? []
      : Float64Array.from(indices, (index) => files.bytes[index] as number),
    ...('stamps' in files
      ? { stamps: files.stamps.pick(indices, contentDigits) }
      : { contents: files.digests.pick(indices, contentDigits) }),
    ...(folds && { folds: indices.map((index) => folds[index] as number).join('') }),
    ...(groups && groups.bytes.length > 0 && { groups }),
    ...(timeRanges && { timeRanges: pairsAt(timeRanges, indices) }),
    ...(offsets.length > 0 && { offsets: Float64Array.from(indices, (index) => offsets[index] as number) }),
    ...(listed.hasAnnotations && { regions: annotationColumn(indices, parts) }),
  };
}

function annotationColumn(indices: Uint32Array, parts: ManifestParts): PieceColumn {
  const regions = new PieceList();
  for (const index of indices) regions.push(annotationsAt(parts, index));
  return regions.packed();
}

/** Returns a sample's annotations with the manifest's class indices. */
function annotationsAt({ listed, classes }: Pick<ManifestParts, 'listed' | 'classes'>, index: number): Uint8Array {
  const { annotationClasses } = listed;
  return remapClasses(listed.at(index)?.regions, (label) => classes.indexOf(annotationClasses[label] as string));
}

function pairsAt(pairs: Uint32Array, indices: Uint32Array): Uint32Array {
  return Uint32Array.from({ length: 2 * indices.length }, (_, i) => {
    return pairs[2 * (indices[i >> 1] as number) + (i & 1)] as number;
  });
}

/** The path of a file relative to `root`; both are absolute. */
function pathBelow(root: string, file: string): string {
  if (file.startsWith(root + path.sep)) return file.slice(root.length + 1);
  return path.relative(root, file) + (isFrameFolder(file) ? '/' : '');
}
