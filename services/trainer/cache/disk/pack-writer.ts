// Says beside a pack who wrote or proved it, so that the same program on the same machine need not prove its rows.
// Whatever goes wrong here costs a proof.

import { readFileSync, writeFileSync } from 'node:fs';

/** The speed of a slow disk. Rows that are computed faster are proved in any case, which finds out whether reading them pays. */
const slowBytesPerSecond = 100e6;

export interface RowCost {
  /** The time for one row from its sample. */
  readonly seconds: number;
  readonly bytes: number;
}

export const noteOf = (pack: string): string => `${pack}.writer`;

/** `writer`: a digest of program, machine and decoder. Returns whether a note is there now. */
export function noteWriter(pack: string, writer: string, { seconds, bytes }: RowCost): boolean {
  if (seconds < bytes / slowBytesPerSecond) return false;
  try {
    writeFileSync(noteOf(pack), `${writer} ${seconds.toFixed(9)}\n`);
    return true;
  } catch {
    return false;
  }
}

/** The seconds that a row of the pack took this very writer; null for a pack of any other, and one without a whole note. */
export function rowSecondsOf(pack: string, writer: string): number | null {
  try {
    const [, noted, seconds] = /^(\S+) ([\d.]+)\n$/.exec(readFileSync(noteOf(pack), 'latin1')) ?? [];
    return noted === writer ? Number(seconds) : null;
  } catch {
    return null;
  }
}
