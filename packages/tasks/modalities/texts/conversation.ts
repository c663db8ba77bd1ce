// The turns of a conversation, which every chat dataset format is normalized to.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { conversationFields, fieldNamed } from './conversation-fields.ts';
import type { ChatSettings } from './text-settings.ts';

export interface Turn {
  readonly role: string;
  readonly content: string;
  /** False for an assistant turn that is context only and excluded from the loss. */
  readonly isLearned?: false;
  /** The assistant's reasoning before its answer. */
  readonly reasoning?: string;
  readonly toolCalls?: readonly ToolCall[];
  /** For a tool result: the call that it answers. */
  readonly resultOf?: Pick<ToolCall, 'id' | 'name'>;
  /** JSON schemas of the conversation's tools, in OpenAI's format. Only the first turn has them. */
  readonly tools?: readonly object[];
}

export interface ToolCall {
  readonly id: string;
  readonly name: string;
  /** An object, or its JSON text for a template that requires a string. */
  readonly arguments: object | string;
}

/** Returns an id for a conversation's Nth tool call. Mistral's templates require nine alphanumeric characters. */
export function toolCallId(index: number): string {
  return `call${String(index).padStart(5, '0')}`;
}

/** The role of the turns that the model generates. */
export const assistantRole = 'assistant';

/** The supported record formats, for error messages. */
export const conversationFormats =
  '"messages" with role and content, "prompt" and "completion", or "instruction" and "output"';

/** Returns whether a record is evidently a conversation. A chat job also reads records that fit other tasks. */
export function isConversation(fields: Fields): boolean {
  const { turns, prompt, answer } = conversationFields(fields);
  if (turns !== undefined) {
    const value = fields[turns];
    if (typeof value !== 'string' && /^(messages|conversations)$/.test(turns)) return true;
    return /\b(role|from|human|user|input)\\?["']\s*:/.test(JSON.stringify(value));
  }
  if (prompt === undefined || answer === undefined) return false;
  const names = `${prompt} ${answer}`.toLowerCase();
  if (/^(prompt completion|instruction (output|response))$|chosen$/.test(names)) return true;
  const value = fields[answer];
  const has = (...others: string[]): boolean => fieldNamed(fields, others) !== undefined;
  // A question with a context is extractive question answering.
  if (typeof value !== 'string' || (names.startsWith('question') && has('context'))) return false;
  if (names === 'question answer') return true;
  // Under other names, the fields can be a labeled text pair, or a text and its class.
  return !has('label', 'labels', 'class') && (/(response|assistant)$/.test(names) || /\S\s+\S+\s+\S/.test(value));
}

/** Returns the prompt turns for a single question. Throws DataInvalid if it is empty. */
export function promptTurns(question: string, chat: Pick<ChatSettings, 'system'> = {}): readonly Turn[] {
  if (question.trim() === '') throw new ThawError('DataInvalid', 'found an empty question; expected some text');
  return withSystemPrompt([{ role: 'user', content: question }], chat);
}

/** Prepends the system prompt, unless the turns already start with one. */
export function withSystemPrompt(turns: readonly Turn[], { system }: Pick<ChatSettings, 'system'>): readonly Turn[] {
  return system === undefined || turns[0]?.role === 'system' ? turns : [{ role: 'system', content: system }, ...turns];
}

/** Returns whether this turn contributes to the loss. */
export function isLearned(turn: Turn): boolean {
  return turn.role === assistantRole && turn.isLearned !== false;
}

/** Returns whether a turn has only a role and a text. */
export function isPlainTurn({ reasoning, toolCalls, resultOf, tools }: Turn): boolean {
  return !(reasoning || toolCalls || resultOf || tools);
}
