// Chooses among the numbered alternative splits of a benchmark, such as trainlist01.txt to trainlist03.txt. Joining them
// would put every sample into several splits.

import path from 'node:path';
import type { InputLedger } from '../accounting/input-ledger.ts';
import type { SplitFile } from '../records/split-files.ts';

const numbered = /(split|list|fold)[ _-]?(\d+)(?!.*-of-)/i;

export interface ChosenSplit<File> {
  readonly chosen: readonly File[];
  /** The files of the other alternatives. */
  readonly others: readonly File[];
}

/** Returns the files with the lowest number, if held-out files have several numbers; otherwise all files. */
export function firstAlternative<File extends SplitFile>(files: readonly File[]): ChosenSplit<File> {
  const numberOf = ({ name }: File): number => Number(numbered.exec(name)?.[2]);
  const heldOut = new Set(files.flatMap((one) => (one.set && one.set !== 'train' ? [numberOf(one)] : [])));
  if (heldOut.size < 2 || heldOut.has(Number.NaN)) return { chosen: files, others: [] };
  const first = Math.min(...heldOut);
  const isOther = (one: File): boolean => numberOf(one) > first;
  return { chosen: files.filter((one) => !isOther(one)), others: files.filter(isOther) };
}

/** Accounts for the other alternatives, and adds to the summary how to choose the next one. */
export function accountForAlternatives({ chosen, others }: ChosenSplit<SplitFile>, ledger: InputLedger): void {
  const [match] = chosen.flatMap(({ name }) => numbered.exec(name) ?? []);
  if (others.length === 0 || match === undefined) return;
  for (const { file, name } of others) {
    ledger.useFile(file);
    ledger.skip({
      kind: 'file',
      name: `alternative splits (*${path.extname(name)})`,
      location: name,
      isMetadata: true,
    });
  }
  const glob = JSON.stringify(`**${match}${chosen[0]?.name.includes(`${match}/`) ? '/**' : '.*'}`);
  ledger.extend('splits', `the first of several alternatives (for the next one, add ${glob} to data.ignore)`);
}
