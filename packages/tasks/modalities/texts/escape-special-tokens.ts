// Escapes special tokens in message content, such as <|im_end|>, so that they are tokenized as plain text. A marker
// inside the string hides it from special-token matching and is removed before pre-tokenization. All other tokens are
// unaffected.

import type { Tokenizer } from '@huggingface/tokenizers';

/** Two noncharacters, which Unicode reserves for internal use. */
const marker = '\ufdd0\ufdd1';

export interface AddedToken {
  readonly content: string;
  readonly special?: boolean;
}

/** Patches the tokenizer to strip the marker. Returns a function that escapes special tokens in message content. */
export function specialTokenEscaper(tokenizer: Tokenizer, added: readonly AddedToken[]): (words: string) => string {
  const steps = tokenizer as unknown as { pre_tokenizer: ((text: string, options: unknown) => string[]) | null };
  const preTokenize = steps.pre_tokenizer ?? ((text: string) => [text]);
  steps.pre_tokenizer = (text, options) => preTokenize(text.replaceAll(marker, ''), options);
  const specialTokens = added
    .filter(({ special }) => special)
    .map(({ content }) => content.replace(/[^\w\s]/g, '\\$&'));
  if (specialTokens.length === 0) return (words) => words;
  const firstLetters = new RegExp(`(?=${specialTokens.join('|')})(?:[\\ud800-\\udbff].|.)`, 'gs');
  return (words) => words.replace(firstLetters, `$&${marker}`);
}

/** Returns whether a text contains an escaped special token. */
export function hasEscapedSpecialTokens(text: string): boolean {
  return text.includes(marker);
}
