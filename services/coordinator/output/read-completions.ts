// Decodes the completions that a language model generated before and after training.

import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { Report } from '@thaw/results/report.ts';
import { promptTurns } from '@thaw/tasks/modalities/texts/conversation.ts';
import { withoutEmptyReasoning } from '@thaw/tasks/modalities/texts/empty-reasoning.ts';
import {
  type ChatSettings,
  quotedTokens,
  stopTokensOf,
  type TextSettings,
} from '@thaw/tasks/modalities/texts/text-settings.ts';
import { openChatTokenizer, openTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import type { JobState } from '../core/state/state.ts';

/** Returns the decoded completions, or none if the run did not record any. */
export async function readCompletions(
  { plan, baseline, test }: Pick<JobState, 'plan' | 'baseline' | 'test'>,
  { tokenizer, job }: Pick<PreparedJob, 'tokenizer' | 'job'>,
): Promise<Pick<Report, 'completions'>> {
  if (!tokenizer || !plan.prompts || !baseline || !test?.completions) return {};
  const { decode, end: endOfText } = await openTokenizer(tokenizer);
  const settings = job.model.preprocessing as TextSettings;
  const { chat } = settings;
  const ends = chat ? stopTokensOf(chat) : [endOfText];
  const maxTokens = quotedTokens(settings);
  const textOf = (tokens: readonly number[] = []): string => {
    const ended = tokens.findIndex((token) => ends.includes(token));
    const isTruncated = chat !== undefined && ended < 0 && tokens.length === maxTokens;
    const text = decode(ended < 0 ? tokens : tokens.slice(0, ended));
    return `${chat ? withoutEmptyReasoning(text) : text}${isTruncated ? ` … (truncated after ${maxTokens} tokens)` : ''}`;
  };
  const questionIn = chat ? await questionReader(tokenizer, chat) : (text: string): string => text;
  const { completions: after } = test;
  const completions = plan.prompts.map((prompt, i) => ({
    prompt: questionIn(decode(prompt)),
    before: textOf(baseline.completions[i]),
    after: textOf(after[i]),
  }));
  return { completions };
}

/** Returns a function that strips the chat template's text before the first user message and after the last one. */
async function questionReader(
  tokenizer: NonNullable<PreparedJob['tokenizer']>,
  chat: ChatSettings,
): Promise<(text: string) => string> {
  const { template, encodePart, decode } = await openChatTokenizer(tokenizer);
  const placeholder = '?';
  const framed = decode(encodePart(template(promptTurns(placeholder, chat), true)));
  const offset = framed.lastIndexOf(placeholder);
  const [before, after] = [framed.slice(0, offset), framed.slice(offset + placeholder.length)];
  return (text) => {
    const from = text.startsWith(before) ? before.length : 0;
    const to = text.length - (text.endsWith(after) ? after.length : 0);
    return `${text.slice(from, to)}\n`;
  };
}
