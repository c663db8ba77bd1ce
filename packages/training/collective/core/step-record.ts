// A member's state for one step: all announcements, its own parts, the partial sums, and which parts have arrived.
// Arrival flags are set before a part is added, so duplicate frames have no effect.

import { copyBytes } from '@thaw/common/system/copy-bytes.ts';
import type { Announcement } from '@thaw/common/wire/frames/announcement.ts';
import type { ChunkLocation, Geometry } from './geometry.ts';
import type { Scale } from './scale.ts';
import { rolesOf, type SliceRole } from './slice-roles.ts';
import { type Integers, writeIntegers, writeSum } from './vector-kernels.ts';

/** The two vectors of one step. The caller double-buffers them by step parity, and passes a pair not in use. */
export interface StepBuffers {
  /** The sum of the quantized gradients of this member's shards. */
  readonly parts: Int32Array;
  /** The all-reduce result: the sum of all members' parts. */
  readonly sums: Int32Array;
}

export interface ReceivedAnnouncement {
  readonly bytes: Uint8Array;
  readonly announcement: Announcement;
}

export interface StepRecord extends StepBuffers {
  readonly step: number;
  /** This member's index in the generation (its rank). */
  readonly rank: number;
  readonly geometry: Geometry;
  /** This member's role in each slice. */
  readonly roles: readonly SliceRole[];
  /** Each member's announcement; this member's own is present from the start. */
  readonly received: (ReceivedAnnouncement | null)[];
  scale: Scale | null;
  /** Members that send parts, once everybody has announced. */
  contributors: readonly number[] | null;
  /** Number of parts quantized so far, in send order. */
  quantized: number;
  /** For each chunk, whether this member's part can be sent: it is quantized, and a relay has added its node's. */
  readonly isPartReady: Uint8Array;
  /** For each chunk, whether this member has the complete sum. */
  readonly hasSum: Uint8Array;
  /** Number of chunks whose complete sum this member has. */
  sumCount: number;
  /** For each slice, the number of chunks that its owner has acknowledged. This advances the send window. */
  readonly acknowledged: Int32Array;
  /** Whether a part has been added, for each chunk and each source. */
  readonly arrived: Uint8Array;
  /** How many parts have been added, for each chunk. */
  readonly contributions: Uint16Array;
  /** The first chunk of each slice that was not sent to its parent yet. */
  readonly sent: Int32Array;
  done: boolean;
}

export function newRecord(step: number, rank: number, geometry: Geometry, buffers: StepBuffers): StepRecord {
  // Written field by field, because V8 gives an object that starts with a spread its own hidden class, which is slow.
  return {
    parts: buffers.parts,
    sums: buffers.sums,
    step,
    rank,
    geometry,
    roles: rolesOf(geometry, rank),
    received: Array.from({ length: geometry.members }, () => null),
    scale: null,
    contributors: null,
    quantized: 0,
    isPartReady: new Uint8Array(geometry.chunks),
    hasSum: new Uint8Array(geometry.chunks),
    sumCount: 0,
    acknowledged: new Int32Array(geometry.slices.length),
    arrived: new Uint8Array(geometry.chunks * geometry.members),
    contributions: new Uint16Array(geometry.chunks),
    sent: new Int32Array(geometry.slices.length),
    done: false,
  };
}

/** Converts a chunk's index within its slice to its index among all chunks. */
export function chunkNumber({ slices }: Geometry, slice: number, chunk: number): number {
  return (slices[slice]?.firstChunk ?? 0) + chunk;
}

/** Whether the member itself sends parts. */
export function isContributor({ contributors, rank }: StepRecord): boolean {
  return contributors?.includes(rank) === true;
}

/** Whether this member's parts are the sums, because nobody else adds anything. */
export function isSoleContributor(record: StepRecord): boolean {
  return record.contributors?.length === 1 && isContributor(record);
}

/** Adds a part to a slice that this member sums, once per source. Returns true if it was the chunk's last part. */
export function addPart(record: StepRecord, source: number, location: ChunkLocation, part: Integers): boolean {
  const { rank, geometry, arrived, contributions, parts, sums } = record;
  const number = chunkNumber(geometry, location.slice, location.chunk);
  const bit = number * geometry.members + source;
  if (arrived[bit]) return false;
  arrived[bit] = 1;
  const partsAdded = contributions[number] as number;
  contributions[number] = partsAdded + 1;
  if (partsAdded === 0) {
    if (source !== rank || isSoleContributor(record)) writeIntegers(sums.subarray(location.start, location.end), part);
  } else {
    // The local part stays in `parts` until a second part arrives, which saves a copy.
    const hasOnlyLocalPart = partsAdded === 1 && source !== rank && arrived[number * geometry.members + rank];
    const sum = sums.subarray(location.start, location.end);
    writeSum(sum, hasOnlyLocalPart ? parts.subarray(location.start, location.end) : sum, part);
  }
  return complete(record, location);
}

/** The members whose parts of a slice this member adds, including itself; null until everybody has announced. */
export function sourcesOf(
  { geometry, roles, contributors, rank }: StepRecord,
  slice: number,
): readonly number[] | null {
  return contributors && geometry.slices[slice]?.relays
    ? [rank, ...(roles[slice] as SliceRole).children]
    : contributors;
}

/**
 * Finishes a chunk whose parts are all added: an owner has its sum, and a relay its node's part. Returns false if a part
 * is missing or the chunk was already finished.
 */
export function complete(record: StepRecord, { slice, chunk, start, end }: ChunkLocation): boolean {
  const number = chunkNumber(record.geometry, slice, chunk);
  if (record.hasSum[number] || record.contributions[number] !== sourcesOf(record, slice)?.length) return false;
  const { isOwner, parent: coOwner } = record.roles[slice] as SliceRole;
  if (!isOwner) {
    copyBytes(record.parts.subarray(start), record.sums.subarray(start, end));
    record.isPartReady[number] = 1;
    return true;
  }
  markSumComplete(record, number);
  // The co-owner's part is an implicit acknowledgment. A sole contributor receives no parts, so the co-owner
  // acknowledges with its sum instead.
  if (coOwner === null || !isSoleContributor(record)) acknowledge(record, slice, chunk);
  return true;
}

/** Stores a sole contributor's part as the final sum. The slice's owners reach the same sum, but later. */
export function storeOwnPart(record: StepRecord, { slice, chunk, start, end }: ChunkLocation): void {
  copyBytes(record.sums.subarray(start), record.parts.subarray(start, end));
  markSumComplete(record, chunkNumber(record.geometry, slice, chunk));
}

/** Stores a sum received from its owner or a peer, unless already present. Returns true if the send window advanced. */
export function storeSum(record: StepRecord, location: ChunkLocation, sum: Integers): boolean {
  const number = chunkNumber(record.geometry, location.slice, location.chunk);
  if (!record.hasSum[number]) {
    writeIntegers(record.sums.subarray(location.start, location.end), sum);
    markSumComplete(record, number);
  }
  return acknowledge(record, location.slice, location.chunk);
}

/** Records a cumulative acknowledgment, so a lost frame cannot stall sending. Returns false if it is not new. */
function acknowledge({ acknowledged }: StepRecord, slice: number, chunk: number): boolean {
  if (chunk < (acknowledged[slice] as number)) return false;
  acknowledged[slice] = chunk + 1;
  return true;
}

function markSumComplete(record: StepRecord, number: number): void {
  record.hasSum[number] = 1;
  record.sumCount += 1;
}

/** Returns the slice's next chunk and marks it as sent; null if it is not ready yet or is beyond the window. */
export function takeNextPart(record: StepRecord, slice: number): number | null {
  const { geometry, sent } = record;
  const next = sent[slice] as number;
  if (next >= (geometry.slices[slice]?.chunks ?? 0)) return null;
  if (!record.isPartReady[chunkNumber(geometry, slice, next)]) return null;
  if (!isInWindow(record, slice, next)) return null;
  sent[slice] = next + 1;
  return next;
}

/** Whether a chunk may be sent, that is, the chunk one window before it has been acknowledged. */
export function isInWindow({ geometry, acknowledged }: StepRecord, slice: number, chunk: number): boolean {
  return chunk - geometry.windowChunks < (acknowledged[slice] as number);
}
