// Groups conversations that share a group id or are about the same document, to prevent leakage between splits:
// training on one question about a document helps with the others. A document is identified by its long paragraphs
// anywhere before the first assistant reply.

import { nameKey } from '@thaw/common/text/same-name.ts';
import { textKey } from '@thaw/common/text/text-key.ts';
import { isLearned, type Turn } from '@thaw/tasks/modalities/texts/conversation.ts';

/** Minimum length of a long paragraph in characters. Most shared instructions are shorter. */
const longMin = 100;
/**
 * Maximum fraction of the dataset that shared paragraphs may merge into one group. More common text is boilerplate,
 * such as a system prompt.
 */
const joinedMax = 0.2;

export interface GroupKeys {
  /** The conversation's group id in the file. */
  readonly group?: string | undefined;
  /** Distinct hashes of the conversation's long paragraphs. */
  readonly paragraphs: readonly number[];
}

/** Returns the hashes of the long paragraphs before the first reply that is trained on. */
export function longParagraphs(turns: readonly Turn[]): number[] {
  const answer = turns.findIndex(isLearned);
  const long = turns.slice(0, answer).flatMap(({ content }) => {
    const text = content.replace(/\r\n?/g, '\n');
    // A paragraph is a single line, or a block of lines that ends at a blank line.
    return [...text.split('\n'), ...text.split(/\n\s*\n/)].map(nameKey).filter(({ length }) => length >= longMin);
  });
  return [...new Set(long.map(textKey))];
}

/** Returns, for each conversation, the index of the first conversation of its group; undefined if it is ungrouped. */
export function conversationGroups(conversations: readonly GroupKeys[]): (number | undefined)[] {
  const most = Math.ceil(joinedMax * conversations.length);
  const parents = Int32Array.from(conversations.keys());
  const sizes = new Int32Array(conversations.length).fill(1);
  const rootOf = (index: number): number => {
    let first = index;
    while (parents[first] !== first) {
      parents[first] = parents[parents[first] as number] as number;
      first = parents[first] as number;
    }
    return first;
  };
  const join = (indices: readonly number[], sizeMax: number): void => {
    const parts = [...new Set(indices.map(rootOf))];
    const size = parts.reduce((sum, part) => sum + (sizes[part] as number), 0);
    if (size > sizeMax) return;
    const first = Math.min(...parts);
    for (const part of parts) parents[part] = first;
    sizes[first] = size;
  };
  const named = conversations.map(({ group }) => (group === undefined ? [] : [group]));
  for (const indices of conversationsByKey(named, conversations.length)) join(indices, conversations.length);
  const shared = conversationsByKey(
    conversations.map(({ paragraphs }) => paragraphs),
    most,
  );
  // Merge on rare paragraphs first, so that a preamble shared by a few documents cannot use up the size limit.
  for (const indices of shared.sort((a, b) => a.length - b.length)) join(indices, most);
  return conversations.map((_, index) => {
    const first = rootOf(index);
    return sizes[first] === 1 ? undefined : first;
  });
}

/** Returns the conversation indices of each key that occurs in 2 to `most` conversations. */
function conversationsByKey<Key>(keys: readonly (readonly Key[])[], most: number): number[][] {
  const counts = new Map<Key, number>();
  for (const conversationKeys of keys) for (const key of conversationKeys) counts.set(key, (counts.get(key) ?? 0) + 1);
  const indices = new Map<Key, number[]>();
  for (const [index, conversationKeys] of keys.entries()) {
    for (const key of conversationKeys) {
      const count = counts.get(key) as number;
      if (count === 1 || count > most) continue;
      const known = indices.get(key);
      if (known) known.push(index);
      else indices.set(key, [index]);
    }
  }
  return [...indices.values()];
}
