// Checks that the tokenizer knows most of a dataset. Emoji and other scripts can all become the same unknown token.

import { unlessRefused } from './chat-template.ts';

const [textsMax, charactersMax, examplesMax, exampleCharactersMax] = [200, 1000, 3, 12];
/** A warning needs one of these: the fraction of texts with an unknown token, or the fraction of unknown tokens. */
const [textFractionMin, tokenFractionMin] = [0.2, 0.05];

interface Vocabulary {
  /** The ID of the unknown token; byte-level tokenizers have none. */
  readonly unknown: number | undefined;
  encodePart(text: string): readonly number[];
  spell(ids: readonly number[]): string;
}

/** `some` yields up to the given number of training samples, and `read` decodes one. */
export async function unknownTokenWarnings(
  some: (most: number) => AsyncIterable<Uint8Array>,
  read: (bytes: Uint8Array) => string,
  { unknown, encodePart, spell }: Vocabulary,
): Promise<string[]> {
  if (unknown === undefined) return [];
  const name = spell([unknown]);
  const counts = { texts: 0, affected: 0, tokens: 0, unknown: 0 };
  const examples = new Set<string>();
  for await (const bytes of some(textsMax)) {
    // Some corpora, such as WikiText, contain the token itself.
    // An unreadable text counts as empty.
    const text = (unlessRefused(() => read(bytes)) ?? '').slice(0, charactersMax).replaceAll(name, '');
    const ids = encodePart(text);
    const { length } = ids.filter((id) => id === unknown);
    counts.texts += 1;
    counts.tokens += ids.length;
    counts.unknown += length;
    if (length === 0) continue;
    counts.affected += 1;
    const word = examples.size < examplesMax && text.split(/\s+/).find((one) => encodePart(one).includes(unknown));
    if (word) examples.add(JSON.stringify([...word].slice(0, exampleCharactersMax).join('')));
  }
  if (counts.affected <= textFractionMin * counts.texts && counts.unknown <= tokenFractionMin * counts.tokens)
    return [];
  const found = `${counts.affected} of ${counts.texts} sampled texts have words that are unknown to the tokenizer`;
  const remedy = 'if they matter, use a multilingual model or one with a byte-level tokenizer, such as RoBERTa';
  return [`${found}, such as ${[...examples].join(', ')}, and the model reads them all as ${name}; ${remedy}`];
}
