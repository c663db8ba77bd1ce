// Writer notes: sidecar files that record which program and machine wrote or verified a pack, so that the same program
// on the same machine can skip verification. A failure here only costs an extra verification.

import { readFileSync, writeFileSync } from 'node:fs';

/**
 * Throughput of a slow disk. Rows that are computed faster than this get no note, so they are always verified, which
 * also measures whether reading beats recomputing.
 */
const slowBytesPerSecond = 100e6;

export interface RowCost {
  /** Time to compute one row from its sample. */
  readonly seconds: number;
  readonly bytes: number;
}

export const noteOf = (pack: string): string => `${pack}.writer`;

/** Writes the note and returns whether it succeeded. `writer` is a digest of program, machine and decoder. */
export function noteWriter(pack: string, writer: string, { seconds, bytes }: RowCost): boolean {
  if (seconds < bytes / slowBytesPerSecond) return false;
  try {
    writeFileSync(noteOf(pack), `${writer} ${seconds.toFixed(9)}\n`);
    return true;
  } catch {
    return false;
  }
}

/** Returns the recorded compute time per row, or null if the note is missing, incomplete or from another writer. */
export function rowSecondsOf(pack: string, writer: string): number | null {
  try {
    const [, noted, seconds] = /^(\S+) ([\d.]+)\n$/.exec(readFileSync(noteOf(pack), 'latin1')) ?? [];
    return noted === writer ? Number(seconds) : null;
  } catch {
    return null;
  }
}
