// Leaves out rows that list a sample again, because a repeated sample could end up in two splits. An exact repetition
// is counted and reported. Of rows with different labels, the majority wins and the others are invalid.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import type { ListedSample, SampleList, SourceTable } from '../../sample-list.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import type { ListingPart } from '../merge-listings.ts';
import { filterSamples } from '../shared/filter-samples.ts';
import { areExceptions } from '../shared/typical.ts';
import { plurality } from '../shared/votes.ts';
import { timeColumns } from './column-names.ts';
import type { CsvRows, Row } from './table-rows.ts';

interface RepeatOptions {
  readonly list: CsvRows;
  readonly root: string;
  readonly ledger: InputLedger;
  /** Column warnings that may explain a contradiction, such as time columns that were ignored. */
  readonly warnings: readonly string[];
}

/** Returns the samples of a table of files, each once. Throws DataInvalid unless invalid rows may be skipped. */
export function withoutRepeatedRows(samples: SampleList, { list, root, ledger, warnings }: RepeatOptions): SampleList {
  if (!mayRepeat(samples.files)) return samples;
  const { file, lines } = samples.lists[0] as SourceTable;
  const times = samples.timeRanges ? new Map() : timesByLine(list);
  // Time ranges with their own ids are separate samples.
  const keyOf = (sample: ListedSample): string =>
    sample.timeRange ? `${sampleKey(sample)} ${sample.id}` : sample.file;
  const rows = groupBy(Array(samples.length).keys(), (index) => keyOf(samples.at(index) as ListedSample));
  const labelAt = (index: number): string => samples.at(index)?.label ?? '';
  const winners = new Map(
    Array.from(rows, ([key, same]) => [key, same.length > 1 ? plurality(same, labelAt) : same[0]]),
  );
  return filterSamples(samples, root, (sample, index) => {
    const key = keyOf(sample);
    // Without a majority, each row is contradicted by another one.
    const first = winners.get(key) ?? (rows.get(key)?.find((other) => labelAt(other) !== sample.label) as number);
    if (first === index) return true;
    const [earlier, line, firstLine] = [samples.at(first) as ListedSample, lines.at(index) as number, lines.at(first)];
    const difference =
      (earlier.label !== sample.label && `the label "${earlier.label}" (for several labels, use a tagging task)`) ||
      (earlier.set !== sample.set && `the split ${earlier.set}`) ||
      (times.get(firstLine) !== times.get(line) && 'other times');
    if (difference) {
      const found = `${file}:${line}: "${sample.id}" is also on line ${firstLine}, with ${difference}`;
      ledger.rejectRow({ file, line }, new ThawError('DataInvalid', [found, ...warnings].join('; ')));
    } else {
      const remedy = 'each sample is used once';
      ledger.skip({ kind: 'row', name: 'repeated', value: sample.id, location: `${file}:${line}`, remedy });
    }
    return false;
  });
}

/** Returns the time cells of each row, which distinguish rows even if they cannot be read as time ranges. */
function timesByLine({ header, rows }: CsvRows): Map<number | undefined, string> {
  const columns = timeColumns(header);
  const cells = ({ values, line }: Row) => [line, columns.map((index) => values[index]).join()] as const;
  return new Map(columns.length === 0 ? [] : Array.from(rows, cells));
}

/**
 * Leaves a few samples that two splits list in the later split only, which keeps the test set complete. More of them
 * remain, so that merging the splits rejects them.
 */
export function withoutSharedRows(
  parts: readonly ListingPart[],
  root: string,
  ledger: InputLedger,
): readonly ListingPart[] {
  const files = parts.flatMap(({ listing: { samples } }) => (samples.offsets.length > 0 ? [] : [...samples.files]));
  if (!mayRepeat(files)) return parts;
  const rankOf = ({ set }: ListingPart): number => ['train', 'validation', 'test'].indexOf(set ?? '');
  const owners = new Map<string, ListingPart>();
  for (const part of parts.toSorted((a, b) => rankOf(a) - rankOf(b)))
    for (const sample of part.listing.samples) owners.set(sampleKey(sample), part);
  return parts.map((part) => {
    const { samples } = part.listing;
    const ownerOf = (sample: ListedSample) => owners.get(sampleKey(sample)) ?? part;
    const shared = [...samples].filter((sample) => ownerOf(sample).set !== part.set);
    const [first] = shared;
    if (!first) return part;
    if (!areExceptions(shared.length, Math.min(samples.length, ownerOf(first).listing.samples.length))) return part;
    const remedy = `a sample that is also in ${ownerOf(first).name} is used only there`;
    ledger.skip({ kind: 'row', name: 'repeated', value: first.id, count: shared.length, location: part.name, remedy });
    const remaining = filterSamples(samples, root, (sample) => ownerOf(sample).set === part.set);
    return { ...part, listing: { ...part.listing, samples: remaining } };
  });
}

function sampleKey({ file, timeRange }: ListedSample): string {
  return timeRange ? `${file} ${timeRange.start} ${timeRange.end}` : file;
}
