// Finds the end-of-text (EOS) token. GPT-2-style models do not declare it; transformers infers it from the tokenizer
// class.

import type { Tokenizer } from '@huggingface/tokenizers';

/** GPT-2's EOS token, which is also a common document separator in datasets for other models. */
export const defaultEosToken = '<|endoftext|>';

export interface EndOfText {
  readonly id: number;
  readonly name: string;
  /** Whether tokenizer_config.json names it. */
  readonly isNamed: boolean;
}

/** Returns the EOS token. `settings` is tokenizer_config.json, and `endId` comes from the model's config.json. */
export function endOfText(
  tokenizer: Pick<Tokenizer, 'token_to_id' | 'id_to_token'>,
  settings: { readonly eos_token?: string | { readonly content?: string } | null },
  endId: number | undefined,
): EndOfText | undefined {
  const { eos_token: named } = settings;
  if (named) {
    const name = typeof named === 'string' ? named : (named.content ?? '');
    const id = tokenizer.token_to_id(name);
    return id === undefined ? undefined : { id, name, isNamed: true };
  }
  const name = (endId === undefined ? undefined : tokenizer.id_to_token(endId)) ?? defaultEosToken;
  const id = tokenizer.token_to_id(name);
  return id === undefined ? undefined : { id, name, isNamed: false };
}

/** Returns a pattern for document separators and their trailing whitespace. `name` is the tokenizer's EOS token. */
export function documentSeparators(name: string = defaultEosToken): RegExp {
  const marks = [...new Set([defaultEosToken, name])].map((mark) => mark.replace(/[^\w\s]/g, '\\$&'));
  return new RegExp(`(?:${marks.join('|')})\\s*`, 'g');
}
