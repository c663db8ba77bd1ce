// Language-modeling preprocessing: concatenates documents and chunks them into fixed-length sequences.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import type { ChunkedRow, ChunkSample } from '../modality.ts';
import { documentSeparators, type EndOfText } from './end-of-text.ts';

/** The number of characters tokenized at once. Longer texts are split at the next line break. */
const charactersAtOnce = 2 ** 20;

/** How documents end. `key` extends the cache key. */
interface DocumentEnds extends Pick<ConcatenationOptions, 'end' | 'marks'> {
  readonly key: readonly unknown[];
}

/** Without an EOS token, documents are joined directly. */
export function documentEnds(endToken: EndOfText | undefined): DocumentEnds {
  const marks = endToken ? documentSeparators(endToken.name) : null;
  return { end: endToken?.id, marks, key: ['ends 1', endToken?.id] };
}

interface ConcatenationOptions {
  readonly tokens: number;
  /** The EOS token ID, if any. */
  readonly end: number | undefined;
  /** Matches document separators within a sample. If null, separators are tokenized as they appear. */
  readonly marks: RegExp | null;
  /** Whether samples are parts of documents, which then end only at separators. */
  readonly areParts: boolean;
  readonly read: (bytes: Uint8Array) => string;
  readonly encode: (text: string) => readonly number[];
}

/**
 * Concatenates and chunks texts. A sequence's ID is the ID of the sample that it starts in, plus an index. The final
 * partial sequence is dropped.
 */
export function concatenatingChunker({
  tokens,
  end,
  marks,
  areParts,
  read,
  encode,
}: ConcatenationOptions): ChunkSample {
  let pending = new Int32Array(tokens);
  let [filled, begun] = [0, ''];
  return (id, bytes) => {
    const rows: ChunkedRow[] = [];
    let count = 0;
    const add = (token: number): void => {
      if (filled === 0) begun = `${id}#${count++}`;
      pending[filled++] = token;
      if (filled < tokens) return;
      rows.push({ id: begun, bytes: viewBytes(pending) });
      [pending, filled] = [new Int32Array(tokens), 0];
    };
    const text = read(bytes);
    const texts = marks ? text.split(marks) : [text];
    for (const [index, one] of texts.entries()) {
      // Consecutive or trailing separators do not create empty documents.
      if (texts.length > 1 && one.trim() === '') continue;
      for (const part of partsOf(one)) for (const token of encode(part)) add(token);
      const isEnded = index < texts.length - 1 || !areParts;
      if (isEnded && end !== undefined) add(end);
    }
    return rows;
  };
}

/** Splits a long text, because tokens take many times more memory than the text. */
function* partsOf(text: string): Generator<string> {
  for (let start = 0; start < text.length; ) {
    const lineEnd = text.indexOf('\n', start + charactersAtOnce);
    const next = lineEnd < 0 ? text.length : lineEnd;
    yield text.slice(start, next);
    start = next;
  }
}

const promptTokensMax = 32;
/** The number of characters tokenized for a prompt, which is more than enough for its tokens. */
const promptCharacters = 1000;

interface PromptOptions extends Pick<ConcatenationOptions, 'marks'> {
  /** The sequence length, which must fit the prompt and its continuation. */
  readonly tokens: number;
  readonly encode: (text: string) => readonly number[];
  readonly decode: (ids: readonly number[]) => string;
}

/** Returns a prompt from the start of a text, ending at a word boundary if possible. */
export function promptOf(text: string, { tokens, marks, encode, decode }: PromptOptions): readonly number[] {
  const begun = text.slice(0, promptCharacters);
  const ids = encode((marks && begun.split(marks).find((one) => one.trim() !== '')) ?? begun);
  const most = Math.min(promptTokensMax, tokens >> 1, Math.ceil(ids.length / 2));
  let count = most;
  while (count > 0 && !/^\s/.test(decode(ids.slice(count, count + 1)))) count -= 1;
  return ids.slice(0, count || most);
}
