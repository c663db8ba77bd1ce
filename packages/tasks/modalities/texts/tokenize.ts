// Loads Hugging Face tokenizers from tokenizer.json and tokenizer_config.json.

import { readFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { Tokenizer } from '@huggingface/tokenizers';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { requireText } from '@thaw/common/text/decode-text.ts';
import type { TokenizerFiles } from '../modality.ts';
import { patchBertTokenizer } from './bert-normalizer.ts';
import { patchCharsmap } from './charsmap.ts';
import { type ChatTemplate, openTemplate, unlessRefused } from './chat-template.ts';
import { assistantRole, isPlainTurn } from './conversation.ts';
import { endOfText } from './end-of-text.ts';
import { specialTokenEscaper } from './escape-special-tokens.ts';

/** Everything that defines a tokenizer. `texts` holds the contents of its two files. */
interface Source {
  readonly texts: readonly string[];
  readonly endId: number | undefined;
}

type OpenedTokenizer = Omit<ReturnType<typeof tokenizerOf>, 'escapeSpecialTokens'>;

/**
 * Weakly caches the last tokenizer. Building one can take seconds, and a job opens it several times at the start and
 * again at the end.
 */
let last: WeakRef<OpenedTokenizer> | undefined;
const sources = new WeakMap<OpenedTokenizer, Source>();

/** Opens a tokenizer. Its `digest` identifies the files' contents. */
export async function openTokenizer(files: TokenizerFiles): Promise<OpenedTokenizer> {
  const source = await readSource(files);
  const known = last?.deref();
  if (known && isDeepStrictEqual(sources.get(known), source)) return known;
  const opened = tokenizerOf(source);
  last = new WeakRef(opened);
  sources.set(opened, source);
  return opened;
}

/** Opens an unshared tokenizer, which can be patched to escape special tokens. */
export async function openUnsharedTokenizer(files: TokenizerFiles) {
  return tokenizerOf(await readSource(files));
}

async function readSource({ tokenizer, config, endId }: TokenizerFiles): Promise<Source> {
  return { texts: await Promise.all([tokenizer, config].map(readTokenizerFile)), endId };
}

async function readTokenizerFile(file: string): Promise<string> {
  return requireText(await readFile(file), { file, code: 'ModelInvalid', expected: "a tokenizer's JSON" });
}

function tokenizerOf({ texts, endId }: Source) {
  const [json, settings] = texts.map((text) => JSON.parse(text));
  const opened = new Tokenizer(json, settings);
  const hasBertPatch = patchBertTokenizer(opened, json);
  const dividesNumbers = splitAtEveryDigit(opened.pre_tokenizer);
  const hasCharsmap = patchCharsmap(opened.normalizer);
  const endToken = endOfText(opened, settings, endId);
  const ends = endsOf(opened.encode('').ids);
  return {
    encode: (text: string): readonly number[] => opened.encode(text).ids,
    /** Tokenizes text without adding special tokens. */
    encodePart: (text: string): readonly number[] => opened.encode(text, { add_special_tokens: false }).ids,
    /** The special tokens before and after a text. */
    ends,
    /** The ID of the unknown token, if any. */
    unknown: json.model.unk_id ?? opened.token_to_id(json.model.unk_token ?? ''),
    /** The separator tokens of a text pair; empty if the tokenizer does not support pairs. */
    between: separatorOf(opened, ends),
    /** Decodes tokens without special tokens. Spaces before punctuation are preserved. */
    decode(ids: readonly number[]): string {
      if (ids.length === 0) return ''; // the package throws for an empty list
      return opened.decode([...ids], { skip_special_tokens: true, clean_up_tokenization_spaces: false });
    },
    /** Decodes tokens, including special tokens. */
    spell: (ids: readonly number[]): string =>
      ids.length === 0 ? '' : opened.decode([...ids], { clean_up_tokenization_spaces: false }),
    /** Patches this tokenizer for chat. Returns a function that escapes special tokens in message content. */
    escapeSpecialTokens: () => specialTokenEscaper(opened, json.added_tokens),
    /** The EOS token ID. */
    end: endToken?.id,
    endToken,
    /** Whether the pre-tokenizer splits off digits. */
    dividesNumbers,
    // The patches change tokenization, so they are part of the cache key. Do not reword these strings.
    digest: digestOfJson([
      ...texts,
      ...(dividesNumbers ? ['digits of all writings'] : []),
      ...(hasBertPatch ? ['signs of Unicode 8'] : []),
      ...(hasCharsmap ? ['signs by the table of the tokenizer'] : []),
    ]),
  };
}

/** A pre-tokenizer, or a sequence of pre-tokenizers. */
interface PreTokenizer {
  readonly config?: { readonly type?: string; readonly individual_digits?: boolean };
  readonly tokenizers?: readonly PreTokenizer[];
  pattern?: RegExp;
}

/**
 * Patches the Digits pre-tokenizer to match all Unicode digits, as transformers does; the package matches only 0 to 9.
 * Returns whether the tokenizer has one.
 */
function splitAtEveryDigit(preTokenizer: unknown): boolean {
  const step = (preTokenizer ?? {}) as PreTokenizer;
  const isDivided = (step.tokenizers ?? []).map(splitAtEveryDigit).includes(true);
  if (step.config?.type !== 'Digits') return isDivided;
  step.pattern = step.config.individual_digits ? /\P{N}+|\p{N}/gu : /\P{N}+|\p{N}+/gu;
  return true;
}

/**
 * Opens a tokenizer with its chat template. `end` is the end-of-turn token, and `otherEnds` are additional stop tokens.
 * Throws NotSupported if there is no template.
 */
export async function openChatTokenizer(files: TokenizerFiles) {
  const render = openTemplate(JSON.parse(await readTokenizerFile(files.config)));
  const tokenizer = await openUnsharedTokenizer(files);
  const escapeContent = tokenizer.escapeSpecialTokens();
  const template: ChatTemplate = (turns, addGenerationPrompt) => {
    const rendered = turns.map((turn) =>
      isPlainTurn(turn) ? { role: turn.role, content: escapeContent(turn.content) } : mapStrings(turn, escapeContent),
    );
    return render(rendered, addGenerationPrompt);
  };
  const { end: eosId, endToken } = tokenizer;
  // A template cannot emit an EOS token that the tokenizer config does not name.
  const named = endToken?.isNamed ? eosId : undefined;
  const end = endOfTurnToken(template, tokenizer) ?? named;
  const listed = [...(files.answerEnds ?? []), ...(eosId === undefined ? [] : [eosId])];
  return { ...tokenizer, template, end, otherEnds: [...new Set(listed)].filter((one) => one !== end) };
}

type Coding = Pick<OpenedTokenizer, 'encodePart' | 'decode'>;

/** Finds the special token that the template emits after an answer. In some models it differs from the EOS token. */
function endOfTurnToken(template: ChatTemplate, { encodePart, decode }: Coding): number | undefined {
  const answer = 'Ada Lovelace';
  const turns = [
    { role: 'user', content: 'Who?' },
    { role: assistantRole, content: answer },
  ];
  const rendered = unlessRefused(() => template(turns, false)) ?? '';
  const offset = rendered.lastIndexOf(answer);
  if (offset < 0) return undefined;
  const [token] = encodePart(rendered.slice(offset + answer.length));
  // Special tokens decode to an empty string.
  return token !== undefined && decode([token]) === '' ? token : undefined;
}

/** Applies `change` to every string in a JSON value. */
function mapStrings<Value>(value: Value, change: (text: string) => string): Value {
  return JSON.parse(JSON.stringify(value), (_, one: unknown) => (typeof one === 'string' ? change(one) : one));
}

/** Splits the special tokens of an empty text into prefix and suffix, such as BERT's [CLS] and [SEP]. */
function endsOf(ids: readonly number[]): readonly [readonly number[], readonly number[]] {
  return [ids.slice(0, ids.length >> 1), ids.slice(ids.length >> 1)];
}

/** Finds the separator tokens by encoding the pair ('', 'a') and removing the prefix, the suffix and the letter. */
function separatorOf(tokenizer: Tokenizer, [begin, end]: ReturnType<typeof endsOf>): readonly number[] {
  const letter = tokenizer.encode('a', { add_special_tokens: false }).ids;
  const { ids } = tokenizer.encode('', { text_pair: 'a' });
  return ids.slice(begin.length, Math.max(begin.length, ids.length - end.length - letter.length));
}

/** Pads a sequence with -1 or truncates it. Truncation preserves the last token, which marks the end of the text. */
export function padOrTruncate(ids: readonly number[], tokens: number): Int32Array {
  const row = new Int32Array(tokens).fill(-1);
  row.set(ids.length > tokens ? [...ids.slice(0, tokens - 1), ids.at(-1) as number] : ids);
  return row;
}
