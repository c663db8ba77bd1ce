// Text preprocessing settings, as stored with a trained model.

import type { TokenizerFiles } from '../modality.ts';

export interface ChatSettings {
  /** The end-of-turn token; null if the tokenizer defines none. */
  readonly end: number | null;
  /** Additional stop tokens for generation, if any. */
  readonly otherEnds?: readonly number[] | undefined;
  /** The system prompt shared by the training conversations; absent if they differ or have none. */
  readonly system?: string | undefined;
}

export interface TextSettings {
  /** The sequence length. */
  readonly tokens: number;
  /** Truncation length for inference, if it is lower than the model's maximum. */
  readonly tokensMax?: number | undefined;
  /** Whether texts are split into words before tokenization, for per-word predictions. */
  readonly hasWords?: true | undefined;
  /** Set if words are tokenized in context; absent if they are tokenized separately. */
  readonly keepsTokens?: true | undefined;
  /** Set if a mention, a hashtag or a name with underscores is one word; absent if its symbols split it. */
  readonly joinsIdentifiers?: true | undefined;
  /** Set if each text is padded only to the length of its bucket; otherwise all are padded to `tokens`. */
  readonly hasBuckets?: true | undefined;
  /** Set if the model takes text pairs. */
  readonly hasPairs?: true | undefined;
  /** Set for question answering. `mayLack` allows unanswerable questions. */
  readonly questions?: { readonly mayLack: boolean } | undefined;
  /** Set for chat models, which read conversations through their chat template. */
  readonly chat?: ChatSettings | undefined;
  /** Tokenizer files, for a trained model that receives raw text. */
  readonly tokenizer?: TokenizerFiles;
}

/** Returns all stop tokens, starting with the end-of-turn token. */
export function stopTokensOf({ end, otherEnds = [] }: ChatSettings): readonly number[] {
  return end === null ? otherEnds : [end, ...otherEnds];
}

const quotedTokensMax = 256;

/**
 * Returns the token limit for answers quoted in a report. Training answers never exceed the sequence length, and some
 * models never stop.
 */
export function quotedTokens({ tokens }: Pick<TextSettings, 'tokens'>): number {
  return Math.min(tokens, quotedTokensMax);
}

/** The default sequence length for language modeling. */
export const defaultSequenceLength = 128;
/** The maximum supported sequence length. */
export const sequenceLengthMax = 4096;
