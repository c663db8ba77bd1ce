// Tokenizes a conversation and builds its loss mask, which covers assistant turns and their end-of-turn tokens, like
// TRL's assistant_only_loss. As in generation, no token spans a prompt and its answer.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { ChatTemplate } from './chat-template.ts';
import { isLearned, type Turn } from './conversation.ts';
import type { FitTurns } from './template-support.ts';

export interface EncodedConversation {
  readonly ids: readonly number[];
  /** The loss mask: whether each token is a training target. */
  readonly learned: readonly boolean[];
}

export interface ChatTokenizer {
  readonly template: ChatTemplate;
  /** Tokenizes text without adding special tokens. */
  readonly encodePart: (text: string) => readonly number[];
  /** The end-of-turn token. */
  readonly end: number | undefined;
  /** Other stop tokens, such as the end-of-text token. */
  readonly otherEnds?: readonly number[];
  /** Converts a dataset's turns for the template. */
  readonly fit?: FitTurns | undefined;
  /** Whether the template omits the system prompt once an answer follows. */
  readonly movesSystem?: true | undefined;
}

/**
 * Tokenizes a conversation. Some templates render earlier answers differently from the last, for example without
 * reasoning. Each answer then becomes a separate sequence with its history. Throws BadSample or NotSupported.
 */
export function encodeConversation(
  given: readonly Turn[],
  tokenizer: ChatTokenizer,
  id?: string,
): EncodedConversation[] {
  const turns = tokenizer.fit?.(given, id) ?? given;
  const whole = tokenizer.template(turns, false);
  const answers = turns.flatMap((turn, index) => (isLearned(turn) ? [answerAt(turns, index, tokenizer)] : []));
  if (answers.every(({ rendered }) => whole.startsWith(rendered))) return [joined(answers, tokenizer)];
  return answers.map((answer) => joined([answer], tokenizer));
}

interface Answer {
  /** The rendered prompt, up to the start of the answer. */
  readonly prompt: string;
  /** The rendered prompt and answer. */
  readonly rendered: string;
  /** Whether it is the conversation's last turn. */
  readonly isLast: boolean;
}

function answerAt(turns: readonly Turn[], index: number, tokenizer: ChatTokenizer): Answer {
  const { template, movesSystem } = tokenizer;
  if (turns[index]?.content.trim() === '' && !turns[index].toolCalls) throw new BadSample('has an empty answer');
  const [prompt, rendered] = [
    template(turns.slice(0, index), true),
    renderWithReasoning(turns.slice(0, index + 1), template),
  ];
  if (rendered.startsWith(prompt)) return { prompt, rendered, isLast: index === turns.length - 1 };
  if (movesSystem && turns[0]?.role === 'system') {
    const bare = answerAt(turns.slice(1), index - 1, tokenizer);
    return { ...bare, prompt, rendered: prompt + bare.rendered.slice(bare.prompt.length) };
  }
  if (prompt.trimEnd().endsWith(thinkStart))
    throw new BadSample(`has an answer that does not start with ${thinkStart} and a newline, as the model requires`);
  throw new BadSample("the model's chat template renders an answer that does not follow its generation prompt");
}

const [thinkStart, thinkEnd] = ['<think>', '</think>'];
/** A noncharacter that hides </think> from the template. */
const hiddenEnd = '\ufdd2';

/**
 * Renders turns through an answer, preserving its reasoning. Inference-only templates, such as DeepSeek-R1's, strip the
 * reasoning even from the last answer, where it is a training target.
 */
function renderWithReasoning(turns: readonly Turn[], template: ChatTemplate): string {
  const rendered = template(turns, false);
  const last = turns.at(-1) as Turn;
  const parts = last.content.split(thinkEnd);
  const renderWith = (other: string): string => template([...turns.slice(0, -1), { ...last, content: other }], false);
  const isThinking = parts.length > 1 && parts[0]?.replace(thinkStart, '').trim() !== '';
  if (!isThinking || renderWith(parts.at(-1) as string) !== rendered) return rendered;
  return renderWith(parts.join(hiddenEnd)).replaceAll(hiddenEnd, thinkEnd);
}

/**
 * Merges answers, each of which extends the previous one, into one sequence. Turns after the last answer are dropped.
 */
function joined(answers: readonly Answer[], tokenizer: ChatTokenizer): EncodedConversation {
  const { encodePart } = tokenizer;
  const ids: number[] = [];
  const learned: boolean[] = [];
  let written = 0;
  for (const { prompt, rendered, isLast } of answers) {
    const before = suffixTokens(prompt, written, encodePart);
    const answer = suffixTokens(rendered, prompt.length, encodePart);
    const count = targetCount(answer, isLast, tokenizer);
    ids.push(...before, ...answer);
    learned.push(...before.map(() => false), ...answer.map((_, offset) => offset < count));
    written = rendered.length;
  }
  return { ids, learned };
}

/**
 * Counts an answer's target tokens: through the end-of-turn token, a following newline and, in the last turn, the
 * end-of-text token. Some templates append the next turn's header, which is not a target.
 */
function targetCount(
  answer: readonly number[],
  isLast: boolean,
  { encodePart, end, otherEnds = [] }: ChatTokenizer,
): number {
  const endIndex = end === undefined ? -1 : answer.lastIndexOf(end);
  if (endIndex < 0) return answer.length;
  const closing = [...encodePart('\n'), ...(isLast ? otherEnds : [])];
  const other = answer.findIndex((id, offset) => offset > endIndex && !closing.includes(id));
  return other < 0 ? answer.length : other;
}

/** Characters of left context for tokenizing a suffix; longer than any special token. */
const contextCharacters = 48;

/**
 * Tokenizes the text from an offset with left context, because SentencePiece-style tokenizers prepend a space to
 * standalone text. If a token spans the offset, the suffix is tokenized standalone.
 */
function suffixTokens(text: string, offset: number, encodePart: ChatTokenizer['encodePart']): readonly number[] {
  if (offset === 0) return encodePart(text);
  const from = Math.max(0, offset - contextCharacters);
  const [lead, both] = [encodePart(text.slice(from, offset)), encodePart(text.slice(from))];
  return lead.every((id, i) => id === both[i]) ? both.slice(lead.length) : encodePart(text.slice(offset));
}
