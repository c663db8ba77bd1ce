// Sliding-window preprocessing for extractive question answering. Each sequence starts with the question, and a long
// context is split into overlapping windows so that one of them contains the whole answer. In a window without the
// answer, the target is the first token, as in BERT (Devlin et al., 2018).

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { type Annotations, packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { ContextWindow, TextWord, WordTokens } from '@thaw/common/labels/label.ts';
import { charactersIn } from '@thaw/common/text/characters.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ChunkSample } from '../modality.ts';
import { splitQuestion } from './question-text.ts';
import { normalizeNewlines, readOriginalText } from './read-text.ts';
import { type WordEncoder, wordSequences } from './tag-words.ts';

/** Maximum overlap between windows in tokens (the doc stride), as in the BERT and transformers scripts. */
const overlapMax = 128;

export interface QuestionWindowOptions extends WordEncoder {
  /** Separator tokens between the question and the context. */
  readonly between: readonly number[];
  /** The sequence length. */
  readonly tokens: number;
  /** Whether questions may be unanswerable, as in SQuAD 2.0. */
  readonly mayLack: boolean;
  /** Whether sequences also store their words, which evaluation needs. Otherwise they store only the answer. */
  readonly areJudged: boolean;
  /** Counters that the chunker increments, for questionWarnings(). */
  readonly counted: QuestionCounts;
}

export interface QuestionCounts {
  all: number;
  /** The number of questions whose context needs more than one window. */
  inWindows: number;
  /** The number of questions longer than half the sequence length. */
  cutOff: number;
}

/** Returns notes on windowing and truncation. */
export function questionWarnings({ all, inWindows, cutOff }: QuestionCounts, tokens: number): string[] {
  const windows = `${inWindows} of ${plural(all, 'question')} ${inWindows === 1 ? 'has' : 'have'} a context that is split into windows of ${tokens} tokens`;
  const cut = `${plural(cutOff, 'question')} ${cutOff === 1 ? 'is' : 'are'} truncated to ${tokens >> 1} tokens`;
  return [...(inWindows > 0 ? [windows] : []), ...(cutOff > 0 ? [`${cut}; increase model.input.tokens`] : [])];
}

/**
 * Creates the chunker for questions. Reference answer spans are stored as boxes, and the first is the training target.
 * An unanswerable question has a zero-width box.
 */
export function questionChunker({
  tokens,
  between,
  mayLack,
  areJudged,
  counted,
  ...encoder
}: QuestionWindowOptions): ChunkSample {
  const [begin, end] = encoder.ends;
  // Answer offsets refer to the original text, but the model reads every line ending as \n.
  const encodePart = (part: string): readonly number[] => encoder.encodePart(normalizeNewlines(part));
  return (id, bytes, regions) => {
    const sample = readOriginalText(bytes);
    const { question, text, start: offset } = splitQuestion(sample);
    if (question === '') throw new BadSample('found no question');
    if (text.trim() === '') throw new BadSample('found a question without a context');
    const words = encodePart(question);
    const prefix = [...begin, ...words.slice(0, tokens >> 1), ...between];
    const room = tokens - prefix.length - end.length;
    const overlap = Math.min(overlapMax, Math.floor(room / 3));
    const rows = wordSequences(text, tokens, { ...encoder, encodePart, ends: [prefix, end], overlap });
    counted.all += 1;
    if (rows.length > 1) counted.inWindows += 1;
    if (words.length > tokens >> 1) counted.cutOff += 1;
    const answers = regions ? spansIn(regions, offset) : [];
    const references = answers.map((one) => text.slice(one.start, one.end));
    return rows.map(({ ids, words }, index) => {
      const window = { question, index, count: rows.length, mayLack, ...windowContext(text, words) };
      const label = {
        width: tokens,
        height: 1,
        ...answerPositions(words, answers[0]),
        right: references,
        ...(areJudged && { window }),
      };
      return {
        id: rows.length === 1 ? id : `${id}#${index}`,
        bytes: viewBytes(ids),
        regions: packAnnotations({ kind: 'answer', ...label }),
      };
    });
  };
}

function spansIn(regions: Uint8Array, offset: number): TextWord[] {
  const { boxes } = unpackAnnotations(regions) as Extract<Annotations, { kind: 'boxes' }>;
  const spans = boxes.map(({ edges: [start, , end] }) => ({ start: start - offset, end: end - offset }));
  return spans.filter(({ start, end }) => end > start);
}

/** Returns the answer's first and last token position, or 0 for both if the window does not contain all of it. */
function answerPositions(words: readonly WordTokens[], answer: TextWord | undefined): { first: number; last: number } {
  const answerWords = answer ? words.filter(({ start, end }) => start < answer.end && end > answer.start) : [];
  const [first, last] = [answerWords[0], answerWords.at(-1)];
  const isWhole = answer && first && last && words[0] && isIn(words, answer);
  return isWhole ? { first: first.token, last: last.token + last.tokens - 1 } : { first: 0, last: 0 };
}

function isIn(words: readonly WordTokens[], { start, end }: TextWord): boolean {
  return start >= (words[0]?.start ?? 0) && end <= (words.at(-1)?.end ?? 0);
}

function windowContext(text: string, words: readonly WordTokens[]): Pick<ContextWindow, 'text' | 'start' | 'words'> {
  const [start, end] = [words[0]?.start ?? 0, words.at(-1)?.end ?? 0];
  const shifted = words.map((word) => ({ ...word, start: word.start - start, end: word.end - start }));
  return { text: text.slice(start, end), start: charactersIn(text.slice(0, start)), words: shifted };
}
