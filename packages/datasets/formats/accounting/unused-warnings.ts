// Turns the unused input in a ledger into warnings, one for each kind of input and remedy.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { bytesText, plural } from '@thaw/common/text/number-text.ts';
import type { InputLedger, LedgerEntry } from './input-ledger.ts';

const [examplesMax, namesMax, valueCharactersMax] = [3, 12, 40];

export function unusedWarnings({ entries }: InputLedger): string[] {
  const reported = entries.filter(({ status }) => status === 'reported');
  const groups = groupBy(reported, ({ kind, remedy }) => `${kind} ${remedy}`);
  return Array.from(groups.values(), warningFor);
}

/** Warns about likely typos in `data.ignore`. Files are excepted, because `thaw upload` does not send ignored ones. */
export function unmatchedWarnings({ ignore }: InputLedger): string[] {
  const names = ignore.unmatched.filter((pattern) => !/[./*]/.test(pattern));
  return names.map((name) => `data.ignore: ${JSON.stringify(name)} matches nothing in the dataset`);
}

function warningFor(entries: readonly LedgerEntry[]): string {
  const names = entries.slice(0, namesMax).map(({ name }) => JSON.stringify(name));
  const acknowledge = `if this is intended, set data.ignore: [${names.join(', ')}${entries.length > namesMax ? ', …' : ''}]`;
  const found = `not used: ${listText(entries.map(entryText), examplesMax)}`;
  return [found, entries[0]?.remedy, acknowledge].filter((part) => part !== undefined).join('; ');
}

function entryText({ kind, name, count, value, location }: LedgerEntry): string {
  const example = `${value === undefined ? '' : `${valueText(value)} `}in ${path.basename(location)}`;
  if (kind === 'column' || kind === 'field')
    return `the ${kind} ${JSON.stringify(name)} (${plural(count, 'value')}, such as ${example})`;
  if (kind === 'row' || kind === 'annotation') return `${plural(count, `${name} ${kind}`)} (such as ${example})`;
  const noun = kind === 'file' ? kind : 'archive member';
  return count === 1 ? `the ${noun} ${location}` : `${plural(count, noun)} such as ${location}`;
}

function valueText(value: unknown): string {
  if (value instanceof Uint8Array) return bytesText(value.length);
  const text = JSON.stringify(value, (_, one: unknown) => (one instanceof Uint8Array ? '…' : one));
  return text.length > valueCharactersMax ? `${text.slice(0, valueCharactersMax)}…` : text;
}
