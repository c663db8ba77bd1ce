// Says beside a pack who wrote it, so that the same program on the same machine need not prove its rows. Whatever goes
// wrong here costs a proof.

import { readFileSync, writeFileSync } from 'node:fs';

/**
 * Rows that took less than this to compute are proved in any case: that costs about a second at most, and also finds out
 * whether reading them pays.
 */
const rowSecondsMin = 0.03;

export const noteOf = (pack: string): string => `${pack}.writer`;

/**
 * `writer`: a digest of program, machine and decoder. `rowSeconds`: the time for one row from its sample. Returns whether
 * a note is there now.
 */
export function noteWriter(pack: string, writer: string, rowSeconds: number): boolean {
  if (rowSeconds < rowSecondsMin) return false;
  try {
    writeFileSync(noteOf(pack), `${writer} ${rowSeconds}\n`);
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
