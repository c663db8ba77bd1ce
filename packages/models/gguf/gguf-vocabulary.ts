// Converts the vocabulary of a tokenizer.json to GGUF. llama.cpp implements only a fixed set of named pre-tokenizers.
// Any other one would silently produce different tokens, so it is rejected.

import { isDeepStrictEqual } from 'node:util';
import type { GgufSettings } from './gguf-file.ts';

/** A normalizer or pre-tokenizer step. */
interface Step {
  readonly type: string;
  readonly normalizers?: readonly Step[];
  readonly pretokenizers?: readonly Step[];
  readonly pattern?: { readonly Regex?: string; readonly String?: string };
  readonly content?: string;
  readonly behavior?: string;
  readonly invert?: boolean;
  readonly use_regex?: boolean;
  readonly add_prefix_space?: boolean;
  readonly individual_digits?: boolean;
}

export interface TokenizerJson {
  readonly added_tokens?: readonly { readonly id: number; readonly content: string; readonly special?: boolean }[];
  readonly normalizer?: Step | null;
  readonly pre_tokenizer?: Step | null;
  readonly model: {
    readonly type?: string;
    readonly vocab: Readonly<Record<string, number>>;
    readonly merges?: readonly (string | readonly string[])[];
    readonly unk_token?: string | null;
    readonly byte_fallback?: boolean;
    readonly ignore_merges?: boolean;
  };
}

/** The character that SentencePiece uses for a space. */
export const metaspace = '▁';

const contractions = "(?i:'s|'t|'re|'ve|'m|'ll|'d)";
const lead = String.raw`[^\r\n\p{L}\p{N}]?`;
const [upper, lower] = [String.raw`[\p{Lu}\p{Lt}\p{Lm}\p{Lo}\p{M}]`, String.raw`[\p{Ll}\p{Lm}\p{Lo}\p{M}]`];
const punctuation = String.raw` ?[^\s\p{L}\p{N}]+`;
const spaces = String.raw`\s*[\r\n]+|\s+(?!\S)|\s+`;
const wordsWith = (number: string): string =>
  String.raw`${contractions}|${lead}\p{L}+|${number}|${punctuation}[\r\n]*|${spaces}`;
const casedWords = String.raw`${lead}${upper}*${lower}+|${lead}${upper}+${lower}*|\p{N}|${punctuation}[\r\n/]*|${spaces}`;

/**
 * Byte-level pre-tokenizers, by llama.cpp name. `areWordsWhole` is BPE's `ignore_merges`: a word that is in the
 * vocabulary skips merging.
 */
const preTokenizers = [
  { name: 'gpt-2', steps: ['words'], areWordsWhole: false },
  { name: 'smollm', steps: ['each digit', 'words'], areWordsWhole: false },
  { name: 'qwen2', steps: [wordsWith(String.raw`\p{N}`), 'bytes'], areWordsWhole: false },
  { name: 'llama-bpe', steps: [wordsWith(String.raw`\p{N}{1,3}`), 'bytes'], areWordsWhole: true },
  { name: 'smaug-bpe', steps: [wordsWith(String.raw`\p{N}{1,3}`), 'bytes'], areWordsWhole: false },
  { name: 'tekken', steps: [casedWords, 'bytes'], areWordsWhole: true },
] as const;

const tokenTypes = { normal: 1, unknown: 2, control: 3, added: 4, unused: 5, byte: 6 } as const;

/** Returns why llama.cpp cannot run the tokenizer, as a clause that follows "a model …", or null if it can. */
export function vocabularyProblem(json: TokenizerJson): string | null {
  const { type = 'BPE' } = json.model;
  if (type !== 'BPE') return `whose tokenizer type is ${type}, not BPE`;
  const normalizers = stepsOf(json.normalizer);
  const preTokenizer = stepsOf(json.pre_tokenizer);
  const usesSentencePiece = isSentencePiece(json);
  // NFC is accepted because typed text is already composed, so NFC does not change it.
  const unsupportedStep = normalizers.find(
    (step) => !(usesSentencePiece ? isWhitespaceStep(step) : step.type === 'NFC'),
  );
  if (unsupportedStep)
    return `whose tokenizer.json has the normalizer ${unsupportedStep.type}, which llama.cpp does not support`;
  if (usesSentencePiece ? preTokenizer.every(isWhitespaceStep) : preTokenizerName(json)) return null;
  const found = preTokenizer.map((step) => step.type).join(', ') || 'none';
  const known = "GPT-2's, SmolLM's, Qwen2's, Llama 3's, Tekken's or SentencePiece's";
  return `whose tokenizer.json has a pre_tokenizer (${found}) that is not ${known}`;
}

/** Whether this is a SentencePiece-style vocabulary, with byte fallback. */
export function isSentencePiece({ model }: TokenizerJson): boolean {
  return model.byte_fallback === true;
}

function stepsOf(step: Step | null | undefined): readonly Step[] {
  if (!step) return [];
  return step.type === 'Sequence' ? (step.normalizers ?? step.pretokenizers ?? []).flatMap(stepsOf) : [step];
}

/** Whether a step only implements SentencePiece's whitespace handling. */
function isWhitespaceStep({ type, pattern }: Step): boolean {
  return type === 'Metaspace' || type === 'Prepend' || (['Replace', 'Split'].includes(type) && pattern?.String === ' ');
}

function preTokenizerName({ pre_tokenizer: preTokenizer, model }: TokenizerJson): string | undefined {
  const steps = stepsOf(preTokenizer).map((step) => {
    if (step.type === 'Digits' && step.individual_digits) return 'each digit';
    if (step.type === 'ByteLevel' && !step.add_prefix_space) return step.use_regex === false ? 'bytes' : 'words';
    return step.type === 'Split' && step.behavior === 'Isolated' && !step.invert ? step.pattern?.Regex : undefined;
  });
  const areWordsWhole = model.ignore_merges === true;
  return preTokenizers.find((one) => one.areWordsWhole === areWordsWhole && isDeepStrictEqual(one.steps, steps))?.name;
}

/** Returns the token for each embedding row. The embedding table is often larger than the vocabulary. */
export function tokenNames({ model, added_tokens: added = [] }: TokenizerJson, rows: number): (string | undefined)[] {
  const names = Array<string | undefined>(rows).fill(undefined);
  for (const [name, id] of Object.entries(model.vocab)) if (id < rows) names[id] = name;
  for (const { content, id } of added) if (id < rows) names[id] = content;
  return names;
}

/** Returns the GGUF metadata of a tokenizer that has passed vocabularyProblem(). */
export function vocabularySettings(json: TokenizerJson, names: readonly (string | undefined)[]): GgufSettings {
  const usesSentencePiece = isSentencePiece(json);
  const added = new Map(json.added_tokens?.map(({ id, special }) => [id, special]));
  const types = names.map((name, id) => {
    if (name === undefined) return tokenTypes.unused;
    if (usesSentencePiece && name === json.model.unk_token) return tokenTypes.unknown;
    if (added.get(id)) return tokenTypes.control;
    // llama.cpp prints an added token verbatim, and converts metaspaces to spaces only in normal ones.
    if (added.has(id)) return usesSentencePiece && name.includes(metaspace) ? tokenTypes.normal : tokenTypes.added;
    return usesSentencePiece && /^<0x[\dA-F]{2}>$/.test(name) ? tokenTypes.byte : tokenTypes.normal;
  });
  const merges = (json.model.merges ?? []).map((pair) => (typeof pair === 'string' ? pair.split(' ') : pair));
  return {
    'tokenizer.ggml.model': usesSentencePiece ? 'llama' : 'gpt2',
    'tokenizer.ggml.pre': preTokenizerName(json) ?? 'default',
    'tokenizer.ggml.tokens': { texts: names.map((name, id) => name ?? `[PAD${id}]`) },
    'tokenizer.ggml.token_type': { wholes: types },
    ...(usesSentencePiece
      ? { 'tokenizer.ggml.scores': { floats: scoresOf(names, merges) } }
      : { 'tokenizer.ggml.merges': { texts: merges.map((pair) => pair.join(' ')) } }),
  };
}

/** SentencePiece merges the highest-scoring token first, so a token's score is its negated merge rank. */
function scoresOf(names: readonly (string | undefined)[], merges: readonly (readonly string[])[]): number[] {
  const ranks = new Map(merges.map((pair, rank) => [pair.join(''), rank] as const).reverse());
  return names.map((name) => -(ranks.get(name ?? '') ?? merges.length));
}
