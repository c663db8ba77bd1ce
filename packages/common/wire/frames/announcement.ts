// The announcement that a member broadcasts before a step's gradients: each tensor's largest gradient magnitude over
// the member's shards, and fixed-point sums, which add up bitwise identically in any order or grouping.

import { viewBytes } from '../../data/view-bytes.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import { payloadBytesMax } from './frame.ts';

export interface Announcement {
  /** Number of the newest sync point (a checkpoint or halt request) that the member has received. */
  readonly acknowledgedSyncPoint: number;
  /** Number of samples in the member's micro-batches. */
  readonly count: bigint;
  /** Sum in units of 2^-24, like `loss`; notANumber if a shard's value was NaN or too large. */
  readonly weight: bigint;
  readonly loss: bigint;
  /** sha256 of the stage's tensor names and shapes, 64 hex digits. */
  readonly tensorSet: string;
  /** The bits of each tensor's largest |g|, in the layout's order; a value >= nonFiniteBits means NaN or infinity. */
  readonly maxima: Uint32Array;
  /** Additional values to sum, each in a fixed-point scale that all members know, or notANumber. May be empty. */
  readonly statistics: BigInt64Array;
  /** Identifies the member's machine. Members with the same ID read each other's memory (loan.ts); 0 disables that. */
  readonly machine: bigint;
}

export const nonFiniteBits = 0x7f800000;
/** Losses and weights are summed in units of 2^-24, in announcements and reports alike (docs/collective.md). */
export const fixedPointScale = 2 ** 24;
/** Largest sum of one shard; larger values become notANumber. The sums of 2^12 shards still fit into int64. */
const fixedPointMax = 2 ** 27;
export const notANumber = -(2n ** 63n);

const fixedBytes = 80;
const announcedBytesMax = payloadBytesMax - fixedBytes;

/** Whether the maxima of so many tensors and so many statistics fit into one frame. */
export function fitsAnnouncement({ tensors, statistics }: { tensors: number; statistics: number }): boolean {
  return 4 * tensors + 8 * statistics <= announcedBytesMax;
}

/** Rounds one shard's value to units of 2^-24. */
export function toFixedPoint(value: number): bigint {
  if (!(Math.abs(value) <= fixedPointMax)) return notANumber;
  return BigInt(Math.round(value * fixedPointScale));
}

export function addFixedPoint(a: bigint, b: bigint): bigint {
  return a === notANumber || b === notANumber ? notANumber : a + b;
}

/** Adds vectors of one length, element by element. Without a vector the sum is empty. */
export function sumVectors([first, ...others]: readonly BigInt64Array[]): BigInt64Array {
  const sum = first?.slice() ?? new BigInt64Array(0);
  for (const vector of others) {
    for (let i = 0; i < sum.length; i++) sum[i] = addFixedPoint(sum[i] as bigint, vector[i] as bigint);
  }
  return sum;
}

export function fromFixedPoint(value: bigint): number {
  return value === notANumber ? Number.NaN : Number(value) / fixedPointScale;
}

export function encodeAnnouncement(announcement: Announcement): Uint8Array {
  const { maxima, statistics } = announcement;
  const bytes = Buffer.alloc(fixedBytes + 4 * maxima.length + 8 * statistics.length);
  bytes.writeUInt32LE(announcement.acknowledgedSyncPoint, 0);
  bytes.writeUInt32LE(maxima.length, 4);
  bytes.writeBigInt64LE(announcement.count, 8);
  bytes.writeBigInt64LE(announcement.weight, 16);
  bytes.writeBigInt64LE(announcement.loss, 24);
  bytes.write(announcement.tensorSet, 32, 'hex');
  bytes.writeUInt32LE(statistics.length, 64);
  bytes.writeBigUInt64LE(announcement.machine, 72);
  bytes.set(viewBytes(maxima), fixedBytes);
  bytes.set(viewBytes(statistics), fixedBytes + 4 * maxima.length);
  return bytes;
}

/** Reads an announcement. Throws ProtocolViolation when its lengths disagree. */
export function decodeAnnouncement(payload: Uint8Array): Announcement {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
  const tensors = bytes.length >= fixedBytes ? bytes.readUInt32LE(4) : 0;
  const statisticsCount = bytes.length >= fixedBytes ? bytes.readUInt32LE(64) : 0;
  const statisticsAt = fixedBytes + 4 * tensors;
  const expected = statisticsAt + 8 * statisticsCount;
  if (bytes.length !== expected) {
    throw new ThawError(
      'ProtocolViolation',
      `an announcement of ${tensors} tensors and ${statisticsCount} statistics has ${bytes.length} bytes; expected ${expected}`,
    );
  }
  const [maxima, statistics] = [new Uint32Array(tensors), new BigInt64Array(statisticsCount)];
  viewBytes(maxima).set(bytes.subarray(fixedBytes, statisticsAt));
  viewBytes(statistics).set(bytes.subarray(statisticsAt));
  return {
    acknowledgedSyncPoint: bytes.readUInt32LE(0),
    count: bytes.readBigInt64LE(8),
    weight: bytes.readBigInt64LE(16),
    loss: bytes.readBigInt64LE(24),
    tensorSet: bytes.toString('hex', 32, 64),
    maxima,
    statistics,
    machine: bytes.readBigUInt64LE(72),
  };
}
