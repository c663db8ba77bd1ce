// Fingerprints of clips, for near-duplicate detection. All takes before a fixed camera have similar frames, so two clips
// must also have the same motion.

import { sumOf } from '@thaw/common/data/sum.ts';
import sharp from 'sharp';
import { type Fingerprint, imageFingerprints } from '../images/fingerprint.ts';
import type { Fingerprints } from '../modality.ts';
import { decodeClip } from './decode-clip.ts';

export interface ClipFingerprint {
  readonly middle: Fingerprint;
  /** [frames, cells]: each cell's gray level minus its mean over the frames. */
  readonly motion: Float32Array;
}

const side = 96;
const frameBytes = side * side * 3;
const cellsPerSide = 12;
const cellSide = side / cellsPerSide;
/** Only the middle of a clip is decoded, so that the time does not grow with its length. */
const sampling = { frames: 6, framesPerSecond: 8 } as const;
/** Compression changes the cells of a still scene by less than this root mean square, in levels. */
const noiseLevelsMax = 0.5;
const motionCorrelationMin = 0.9;

export const clipFingerprints: Fingerprints<ClipFingerprint> = {
  async of(bytes, timeRange) {
    const clip = await decodeClip(bytes, timeRange ?? {}, { height: side, width: side, ...sampling, resize: 'squash' });
    const frames = Array.from({ length: sampling.frames }, (_, i) =>
      clip.subarray(i * frameBytes, (i + 1) * frameBytes),
    );
    const raw = { width: side, height: side, channels: 3 as const };
    const middle = await imageFingerprints.of(
      await sharp(frames[sampling.frames / 2], { raw })
        .png()
        .toBuffer(),
    );
    return middle && { middle, motion: motionOf(frames.map(cellLevels)) };
  },
  likeness(one, other) {
    const likeness = imageFingerprints.likeness(one.middle, other.middle);
    return likeness !== null && isSameMotion(one.motion, other.motion) ? likeness : null;
  },
};

function cellLevels(frame: Uint8Array): number[] {
  const levels = new Array<number>(cellsPerSide ** 2).fill(0);
  frame.forEach((level, index) => {
    const pixel = Math.floor(index / 3);
    const cell = Math.floor(pixel / side / cellSide) * cellsPerSide + Math.floor((pixel % side) / cellSide);
    levels[cell] = (levels[cell] as number) + level / (3 * cellSide ** 2);
  });
  return levels;
}

function motionOf(frames: readonly (readonly number[])[]): Float32Array {
  const meanOf = (cell: number): number => sumOf(frames.map((levels) => levels[cell] as number)) / frames.length;
  return Float32Array.from(frames.flatMap((levels) => levels.map((level, cell) => level - meanOf(cell))));
}

function isSameMotion(one: Float32Array, other: Float32Array): boolean {
  const [ofOne, ofOther] = [Math.sqrt(meanProduct(one, one)), Math.sqrt(meanProduct(other, other))];
  const areStill = Math.max(ofOne, ofOther) < noiseLevelsMax;
  return areStill || meanProduct(one, other) > motionCorrelationMin * ofOne * ofOther;
}

function meanProduct(one: Float32Array, other: Float32Array): number {
  return one.reduce((sum, value, index) => sum + value * (other[index] as number), 0) / one.length;
}
