// Sliding-window preprocessing for extractive question answering. Each sequence starts with the question, and a long
// context is split into overlapping windows so that one of them contains the whole answer. In a window without the
// answer, the target is the first token, as in BERT (Devlin et al., 2018).

import { packRegions, type Regions, unpackRegions } from '../../data/regions.ts';
import { viewBytes } from '../../data/view-bytes.ts';
import type { AskedWindow, WordTokens } from '../../objectives/label.ts';
import { charactersIn } from '../../text/characters.ts';
import { plural } from '../../text/number-text.ts';
import { BadSample } from '../bad-sample.ts';
import type { CutSample } from '../modality.ts';
import { partQuestion } from './question-text.ts';
import { plainLines, readGivenText } from './read-text.ts';
import { rowsOfWords, type WordEncoder } from './tag-words.ts';

/** Maximum overlap between windows in tokens (the doc stride), as in the BERT and transformers scripts. */
const overlapMax = 128;

export interface QuestionCutting extends WordEncoder {
  /** Separator tokens between the question and the context. */
  readonly between: readonly number[];
  /** The sequence length. */
  readonly tokens: number;
  readonly encoding?: string | undefined;
  readonly mayLack: boolean;
  /** Whether sequences also store their words, which evaluation needs. Otherwise they store only the answer. */
  readonly areJudged: boolean;
  readonly counted: CountedQuestions;
}

export interface CountedQuestions {
  all: number;
  /** The number of questions whose context needs more than one window. */
  inWindows: number;
  /** The number of questions longer than half the sequence length. */
  cutOff: number;
}

/** Returns notes on windowing and truncation. */
export function questionWords({ all, inWindows, cutOff }: CountedQuestions, tokens: number): string[] {
  const windows = `${inWindows} of ${plural(all, 'question')} ${inWindows === 1 ? 'has' : 'have'} a context that is split into windows of ${tokens} tokens`;
  const cut = `${plural(cutOff, 'question')} ${cutOff === 1 ? 'is' : 'are'} truncated to ${tokens >> 1} tokens`;
  return [...(inWindows > 0 ? [windows] : []), ...(cutOff > 0 ? [`${cut}; increase model.input.tokens`] : [])];
}

/**
 * Creates the chunker for questions. Reference answer spans are stored as boxes, and the first is the training target.
 * An unanswerable question has a zero-width box.
 */
export function questionCutter({
  tokens,
  between,
  encoding,
  mayLack,
  areJudged,
  counted,
  ...encoder
}: QuestionCutting): CutSample {
  const [begin, end] = encoder.ends;
  // Answer offsets refer to the original text, but the model reads every line ending as \n.
  const encodePart = (part: string): readonly number[] => encoder.encodePart(plainLines(part));
  return (id, bytes, regions) => {
    const sample = readGivenText(bytes, encoding);
    const { question, text, start: offset } = partQuestion(sample);
    if (question === '') throw new BadSample('found no question');
    if (text.trim() === '') throw new BadSample('found a question without a context');
    const words = encodePart(question);
    const asked = [...begin, ...words.slice(0, tokens >> 1), ...between];
    const room = tokens - asked.length - end.length;
    const overlap = Math.min(overlapMax, Math.floor(room / 3));
    const rows = rowsOfWords(text, tokens, { ...encoder, encodePart, ends: [asked, end], overlap });
    counted.all += 1;
    if (rows.length > 1) counted.inWindows += 1;
    if (words.length > tokens >> 1) counted.cutOff += 1;
    const answers = regions ? spansIn(regions, offset) : [];
    const right = answers.map((one) => text.slice(one.start, one.end));
    return rows.map(({ ids, words }, place) => {
      const window = { question, place, count: rows.length, mayLack, ...partOf(text, words) };
      const label = { width: tokens, height: 1, ...tokensOf(words, answers[0]), right, ...(areJudged && { window }) };
      return {
        id: rows.length === 1 ? id : `${id}#${place}`,
        bytes: viewBytes(ids),
        regions: packRegions({ kind: 'answer', ...label }),
      };
    });
  };
}

interface Span {
  readonly start: number;
  readonly end: number;
}

function spansIn(regions: Uint8Array, offset: number): Span[] {
  const { boxes } = unpackRegions(regions) as Extract<Regions, { kind: 'boxes' }>;
  const spans = boxes.map(({ edges: [start, , end] }) => ({ start: start - offset, end: end - offset }));
  return spans.filter(({ start, end }) => end > start);
}

/** Returns the answer's first and last token position, or 0 for both if the window does not contain all of it. */
function tokensOf(words: readonly WordTokens[], answer: Span | undefined): { first: number; last: number } {
  const own = answer ? words.filter(({ start, end }) => start < answer.end && end > answer.start) : [];
  const [first, last] = [own[0], own.at(-1)];
  const isWhole = answer && first && last && words[0] && isIn(words, answer);
  return isWhole ? { first: first.token, last: last.token + last.tokens - 1 } : { first: 0, last: 0 };
}

function isIn(words: readonly WordTokens[], { start, end }: Span): boolean {
  return start >= (words[0]?.start ?? 0) && end <= (words.at(-1)?.end ?? 0);
}

function partOf(text: string, words: readonly WordTokens[]): Pick<AskedWindow, 'text' | 'start' | 'words'> {
  const [start, end] = [words[0]?.start ?? 0, words.at(-1)?.end ?? 0];
  const placed = words.map((word) => ({ ...word, start: word.start - start, end: word.end - start }));
  return { text: text.slice(start, end), start: charactersIn(text.slice(0, start)), words: placed };
}
