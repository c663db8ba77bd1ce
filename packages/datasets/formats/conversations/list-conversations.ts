// Lists conversations in any supported chat format as samples. A sample stores its turns as JSON.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { conversationFormats, isConversation, isLearned } from '@thaw/tasks/modalities/texts/conversation.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import { noGrouping } from '../../splits/likely-groups.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import type { DataPath } from '../data-path.ts';
import { parquetFileNames } from '../records/parquet-file.ts';
import { csvFileNames, readRecords, recordFileNames } from '../records/read-records.ts';
import { accountForOwnSplit, type SplitFile, splitFileFormat } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import { isEmptyValue } from '../shared/cell-values.ts';
import { splitNamed } from '../shared/split-names.ts';
import { conversationGroups, type GroupKeys, longParagraphs } from './conversation-groups.ts';
import { conversationReader } from './read-conversation.ts';

const title = `JSONL, CSV or Parquet with conversations: ${conversationFormats}`;

export const conversations: SampleFormat = splitFileFormat({
  title,
  names: recordFileNames,
  begins: isConversation,
  read: listConversations,
});

interface ListedConversation extends GroupKeys {
  readonly id: string;
  readonly file: string;
  /** The conversation's byte range, if it was extracted into a cache file. */
  readonly offset?: number;
  readonly bytes?: number;
  /** The dataset file and the record's line in it. */
  readonly position: { readonly file: string; readonly line: number | string };
  /** The split that the conversation's file is named after, or else that of its split field. */
  readonly set?: SplitName | undefined;
  /** The value of the conversation's split field; undefined if the file name sets the split. */
  readonly split: unknown;
}

async function listConversations(
  lists: readonly SplitFile[],
  { location, field }: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  const { group: named, columns, ledger } = options;
  const samples = new SampleList(location);
  const all = await readFiles(lists, samples, { ...options, field });
  const found = withSplitField(all, columns?.split, ledger);
  const isNamed = named !== undefined && named !== noGrouping;
  if (isNamed && found.every(({ group }) => group === undefined)) {
    const lacking = `no conversation in ${location} has the field "${named}"`;
    throw new ThawError('DataInvalid', `spec.data.split.group: ${lacking}; expected an existing field`);
  }
  const firsts = isNamed ? [] : conversationGroups(found);
  if (isNamed) requireWholeGroups(found);
  // A group's name decides its split, so it must not depend on the dataset's location. Each split can have its own
  // source with the same file names.
  const prefix = field === 'spec.data.source' ? '' : `${field}: `;
  for (const [i, { id, file, offset, bytes = 0, group, set }] of found.entries()) {
    const first = found[firsts[i] ?? -1];
    samples.push({
      id,
      file,
      label: '',
      ...(offset !== undefined && { offset, bytes }),
      ...(set && { set }),
      ...(isNamed && group !== undefined && { group }),
      ...(first && { likelyGroup: prefix + first.id }),
    });
    if (first) samples.likelyGroupSource = 'of conversations that share a group id or a long paragraph';
  }
  return { samples, warnings: [] };
}

/** Returns the conversations that have an answer, and adds the others to `misplaced`. */
async function readFiles(
  lists: readonly SplitFile[],
  { misplaced }: SampleList,
  options: ReaderOptions & Pick<DataPath, 'field'>,
): Promise<ListedConversation[]> {
  const { group: named, columns, written, ledger } = options;
  const read = conversationReader(options);
  const found: ListedConversation[] = [];
  for (const { file, name, set } of lists) {
    const fileType = csvFileNames.test(file) ? 'csv' : parquetFileNames.test(file) ? 'parquet' : undefined;
    for (const { object, line, position: recordPosition } of await readRecords(file, {
      ...options,
      expected: `expected ${title}`,
    })) {
      const position = { file, line: recordPosition ?? line };
      const id = `${name}:${position.line}`;
      const turns = ledger.parseRow(position, () =>
        read(object, { ledger, location: locationOf({ position }), fileType }),
      );
      if (!turns) continue;
      if (!turns.some(isLearned)) {
        misplaced.push({
          id,
          reason: turns.some(({ role }) => role === 'user') ? 'has no answer' : 'has no user turn',
        });
        continue;
      }
      const group = groupIn(object[named ?? 'group']);
      const paragraphs = longParagraphs(turns);
      const value = object[columns?.split ?? 'split'];
      accountForOwnSplit({ file, set }, value, ledger);
      const split = set || isEmptyValue(value) ? undefined : value;
      found.push({
        id,
        position,
        set,
        split,
        group,
        paragraphs,
        file,
        ...written?.add(JSON.stringify(turns)),
      });
    }
  }
  return found;
}

function locationOf({ position: { file, line } }: Pick<ListedConversation, 'position'>): string {
  return `${file}:${line}`;
}

/**
 * Assigns splits by the split field, unless file names do. `named` is the field's name, if the job sets one. If any
 * conversation has the field, those without a known split are invalid.
 */
function withSplitField(
  found: ListedConversation[],
  named: string | undefined,
  ledger: InputLedger,
): ListedConversation[] {
  if (named === undefined && found.every(({ split }) => split === undefined)) return found;
  ledger.describe({ splits: `field "${named ?? 'split'}"` });
  return found.flatMap((one) => {
    const set = one.set ?? (typeof one.split === 'string' ? splitNamed(one.split) : undefined);
    if (set) return [{ ...one, set }];
    const wrong = `${locationOf(one)}: ${named ?? 'split'}: found ${JSON.stringify(one.split) ?? 'none'}`;
    ledger.rejectRow(
      one.position,
      new ThawError(
        'DataInvalid',
        `${wrong}; expected ${splitNames.join(', ')}, or data.ignore: [${named ?? 'split'}]`,
      ),
    );
    return [];
  });
}

/** Throws DataInvalid if the split field puts a group into two splits. */
function requireWholeGroups(found: readonly ListedConversation[]): void {
  const setOfGroup = new Map<string, SplitName | undefined>();
  for (const one of found) {
    const { group, set, split } = one;
    if (group === undefined || split === undefined) continue;
    const other = setOfGroup.get(group) ?? set;
    if (other !== set) {
      const conflict = `group "${group}" is in ${set} here but in ${other} above`;
      throw new ThawError('DataInvalid', `${locationOf(one)}: ${conflict}; expected one split per group`);
    }
    setOfGroup.set(group, other);
  }
}

function groupIn(value: unknown): string | undefined {
  return typeof value === 'number' || (typeof value === 'string' && value !== '') ? String(value) : undefined;
}
