// Converts tagged words to a text with entities. Tags follow the BIO, BIOES, BILOU or BMES scheme, or are bare class
// names as in Stanford NER.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isUnspaced } from '@thaw/tasks/modalities/texts/word-segmentation.ts';
import type { RecordRoles } from '../records/record-roles.ts';
import type { ListedEntity, ListedText } from './listed-text.ts';

export interface TaggedWords extends RecordRoles {
  /** The 1-based line of the first word. */
  readonly line: number;
  readonly words: readonly string[];
  readonly tags: readonly string[];
}

/** Tags of words outside any entity. */
const outside = /^(?:[Oo0_-]|)$/;
/** Tags with a position prefix: BIO, BIOES, BILOU or BMES. */
const prefixed = /^[BIESLUM](?:-(.+))?$/s;
/** The prefixes that start an entity, and those that end one. */
const [startPrefixes, endPrefixes] = ['BSU', 'ELSU'];
/** The class of entities whose tags consist of a prefix only. */
const unnamed = 'NAME';

/** Whether a string is unmistakably a tag. */
export function isBioTag(tag: string): boolean {
  return tag === 'O' || /^[BIESLUM]-./.test(tag);
}

/** Joins tagged words into texts. Throws DataInvalid. */
export function* textsOfTags(all: readonly TaggedWords[], file: string): Generator<ListedText> {
  const arePrefixed = requireOneScheme(all, file);
  for (const { words, tags, ...source } of all) {
    const names: (ListedEntity & { end: number })[] = [];
    let text = '';
    let openClass: string | null = null;
    for (const [i, word] of words.entries()) {
      if (i > 0 && !(isUnspaced(text.at(-1)) && isUnspaced(word[0]))) text += ' ';
      const tag = tags[i] as string;
      const name = outside.test(tag) ? null : arePrefixed ? (prefixed.exec(tag)?.[1] ?? unnamed) : tag;
      const [start, end] = [text.length, text.length + word.length];
      const lastEntity = names.at(-1);
      if (name !== null && lastEntity && name === openClass && !(arePrefixed && startPrefixes.includes(tag.charAt(0))))
        lastEntity.end = end;
      else if (name !== null) names.push({ classes: [name], start, end });
      openClass = arePrefixed && endPrefixes.includes(tag.charAt(0)) ? null : name;
      text += word;
    }
    yield { ...source, text, names, counting: 'units' };
  }
}

/** Returns whether the tags have position prefixes. Throws DataInvalid if only some do. */
function requireOneScheme(all: readonly TaggedWords[], file: string): boolean {
  let known: { readonly tag: string; readonly isPrefixed: boolean } | null = null;
  for (const { line, tags } of all) {
    for (const tag of tags) {
      if (outside.test(tag)) continue;
      const isPrefixed = prefixed.test(tag);
      known ??= { tag, isPrefixed };
      if (known.isPrefixed === isPrefixed) continue;
      const expected = 'expected B- or I- before the class in all tags, or in none';
      throw new ThawError('DataInvalid', `${file}:${line}: found the tags ${known.tag} and ${tag}; ${expected}`);
    }
  }
  return known?.isPrefixed ?? true;
}
