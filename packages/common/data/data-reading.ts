// The summary of how a dataset was read, which commands and the report show.

import { listText } from '../text/list-text.ts';
import { plural } from '../text/number-text.ts';

export interface DataReading {
  /** The detected format, such as "COCO". */
  readonly format?: string;
  /** The source of the model's input, such as `column "text"`. */
  readonly input?: string;
  /** The source of the labels. */
  readonly labels?: string;
  /** The source of the splits. */
  readonly splits?: string;
  /** The number of test samples of an official split that are related to training samples; absent if none is. */
  readonly leaked?: number;
  readonly unused: readonly UnusedInput[];
}

/** A part of the dataset that does not reach the model. */
export interface UnusedInput {
  readonly kind: 'file' | 'member' | 'column' | 'field' | 'annotation' | 'row';
  /** A column or field name, a glob of files or archive members, or a type of annotation or row. */
  readonly name: string;
  /** Number of files, members, annotations or rows; for a column or field, the number of non-empty values. */
  readonly count: number;
  /** `metadata` cannot affect training, `ignored` matches `data.ignore`, and `reported` causes a warning. */
  readonly status: 'metadata' | 'ignored' | 'reported';
}

const namedMax = 6;

/** Returns the summary as titled lines. */
export function readingLines(reading: DataReading): (readonly [title: string, text: string])[] {
  const { format, input, labels, splits, unused } = reading;
  const lines = { format, input, labels, splits, 'not used': unusedText(unused) };
  return Object.entries(lines).flatMap(([title, text]) => (text ? [[title, text] as const] : []));
}

function unusedText(unused: readonly UnusedInput[]): string {
  const suffixes = { reported: '', ignored: ' (data.ignore)', metadata: ' (metadata)' };
  const groups = Object.entries(suffixes).flatMap(([status, suffix]) => {
    const names = unused.filter((one) => one.status === status).map(nameOf);
    return names.length === 0 ? [] : [`${listText(names, namedMax)}${suffix}`];
  });
  return groups.join('; ');
}

function nameOf({ kind, name, count }: UnusedInput): string {
  if (kind === 'column' || kind === 'field') return JSON.stringify(name);
  if (kind === 'row' || kind === 'annotation') return plural(count, `${name} ${kind}`);
  return name.includes('*') ? `${name} (${count})` : name;
}
