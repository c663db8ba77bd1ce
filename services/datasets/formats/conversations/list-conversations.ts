// Lists conversations in any supported chat format as samples. A sample stores its turns as JSON.

import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import {
  conversationFormats,
  isConversation,
  parseConversation,
  withoutAnswer,
} from '@thaw/common/modalities/texts/conversation.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import { noGrouping } from '../../splits/likely-groups.ts';
import type { DataPath } from '../data-path.ts';
import { readRecords, recordFileNames } from '../records/read-records.ts';
import type { SplitFile } from '../records/split-files.ts';
import { splitFileFormat } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import { splitNamed } from '../shared/split-names.ts';
import { conversationGroups, type GroupKeys, longParagraphs } from './conversation-groups.ts';

const title = `JSONL with conversations: ${conversationFormats}`;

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
  /** File and line. */
  readonly place: string;
  /** The split that the conversation's file is named after. */
  readonly set?: SplitName | undefined;
  /** The value of the conversation's split field. */
  readonly split: unknown;
}

async function listConversations(
  lists: readonly SplitFile[],
  { location, field }: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  const { group: named, columns, dataRules, written } = options;
  const found: ListedConversation[] = [];
  const samples = new SampleList(location);
  for (const { file, name, set } of lists) {
    for (const { object, line } of await readRecords(file, { ...options, field, expected: `expected ${title}` })) {
      const [id, place] = [`${name}:${line}`, `${file}:${line}`];
      const turns = parseConversation(object);
      if (turns === withoutAnswer) {
        samples.misplaced.push({ id, reason: 'has no answer' });
        continue;
      }
      if (typeof turns === 'string') throw new ThawError('DataInvalid', `${place}: found ${turns}; expected ${title}`);
      const group = groupIn(object[named ?? 'group']);
      const paragraphs = longParagraphs(turns);
      const split = object[columns?.split ?? 'split'] ?? undefined;
      found.push({ id, place, set, split, group, paragraphs, file, ...written?.add(JSON.stringify(turns)) });
    }
  }
  const isNamed = named !== undefined && named !== noGrouping;
  if (isNamed && found.every(({ group }) => group === undefined)) {
    const lacking = `no conversation in ${location} has the field "${named}"`;
    throw new ThawError('DataInvalid', `spec.data.split.group: ${lacking}; expected an existing field`);
  }
  const firsts = isNamed ? [] : conversationGroups(found);
  const sets = isReadBy(3, dataRules) ? found.map(({ set }) => set) : splitsOf(found, columns?.split);
  if (isNamed) requireWholeGroups(found, sets);
  for (const [i, { id, file, offset, bytes = 0, group }] of found.entries()) {
    const set = sets[i];
    const first = found[firsts[i] ?? -1];
    samples.push({
      ...{ id, file, label: '' },
      ...(offset !== undefined && { offset, bytes }),
      ...(set && { set }),
      ...(isNamed && group !== undefined && { group }),
      ...(first && { likelyGroup: first.place }),
    });
    if (first) samples.alike = 'of conversations that share a group id or a long paragraph';
  }
  return { samples, warnings: [] };
}

/**
 * Returns each conversation's split, from its file name or else from its split field. `named` is the field name, if the
 * job sets one. Throws DataInvalid if only some conversations have a split.
 */
function splitsOf(found: readonly ListedConversation[], named: string | undefined): (SplitName | undefined)[] {
  const hasField = named !== undefined || found.some(({ split }) => split !== undefined);
  return found.map(({ set, split, place }) => {
    if (set || !hasField) return set;
    const fieldSplit = typeof split === 'string' ? splitNamed(split) : undefined;
    if (fieldSplit) return fieldSplit;
    const wrong = `${named ?? 'split'}: found ${JSON.stringify(split) ?? 'none'}`;
    throw new ThawError('DataInvalid', `${place}: ${wrong}; expected ${splitNames.join(', ')}`);
  });
}

/** Throws DataInvalid if the split field puts a group into two splits. */
function requireWholeGroups(found: readonly ListedConversation[], sets: readonly (SplitName | undefined)[]): void {
  const setOfGroup = new Map<string, SplitName | undefined>();
  for (const [i, { group, set: fileSplit, place }] of found.entries()) {
    if (group === undefined || fileSplit) continue;
    const other = setOfGroup.get(group) ?? sets[i];
    if (other !== sets[i]) {
      const conflict = `group "${group}" is in ${sets[i]} here but in ${other} above`;
      throw new ThawError('DataInvalid', `${place}: ${conflict}; expected one split per group`);
    }
    setOfGroup.set(group, other);
  }
}

function groupIn(value: unknown): string | undefined {
  return typeof value === 'number' || (typeof value === 'string' && value !== '') ? String(value) : undefined;
}
