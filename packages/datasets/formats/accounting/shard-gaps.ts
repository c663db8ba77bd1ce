// Warns about numbered shards that are absent, as after an interrupted download.

import { listText } from '@thaw/common/text/list-text.ts';
import type { InputLedger } from './input-ledger.ts';

/** Matches train-00001-of-00003.parquet, with an optional hash, and train-001.tar. */
const counted = /^(.*?)(\d+)([-_]of[-_](\d+))(?:-[0-9a-f]{8,})?(\.[a-z.]+)$/i;
const padded = /^(.*?)(?<!\d)(\d{3,}|\d\d(?=\.tar))()()(\.[a-z]+)$/i;
const [namedMax, shardsMax] = [3, 1_000_000];

/** `files` are the relative paths of the files that are read. */
export function shardGapWarnings(files: Iterable<string>, { ignore }: InputLedger): string[] {
  const series = new Map<string, { readonly parts: readonly string[]; readonly numbers: Set<number> }>();
  for (const file of files) {
    const [, ...parts] = counted.exec(file) ?? padded.exec(file) ?? [];
    const [start, number, middle, , extension] = parts;
    if (number === undefined) continue;
    const key = `${start} ${middle || number.length} ${extension}`;
    const known = series.get(key) ?? { parts, numbers: new Set() };
    series.set(key, known);
    known.numbers.add(Number(number));
  }
  return [...series.values()].flatMap(({ parts: [start, number = '', middle, total, extension], numbers }) => {
    const sorted = [...numbers].sort((a, b) => a - b);
    // Some tools count from 1.
    const first = total ? Number(numbers.has(Number(total)) && !numbers.has(0)) : (sorted[0] as number);
    const count = total ? Number(total) : (sorted.at(-1) as number) - first + 1;
    // Without a total, numbers that are sparse or not padded with zeros are ids or years.
    const isSequence = total || (number.startsWith('0') && 2 * numbers.size >= count);
    if (count > shardsMax || !isSequence) return [];
    const absent = Array.from({ length: count }, (_, i) => first + i)
      .filter((one) => !numbers.has(one))
      .map((one) => `${start}${String(one).padStart(number.length, '0')}${middle}${extension}`)
      .filter((name) => ignore.patternOf(name) === undefined);
    if (absent.length === 0) return [];
    const found = `${absent.length} of ${count} numbered shards ${absent.length === 1 ? 'is' : 'are'} missing`;
    return [`${found} (${listText(absent, namedMax)}); complete the download, or list the names in data.ignore`];
  });
}
