// Parses conversations as data rules 4 and earlier do, for resumed runs: only roles, texts and `weight: 0` are read.

import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { assistantRole, type Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { completed, fieldsText } from './read-conversation.ts';
import { alternatingTurns } from './read-turns.ts';

/** Parses a record. If it is not a conversation, returns a phrase that describes the problem. */
export function earlierConversation(fields: Fields): readonly Turn[] | string {
  const turns = turnsIn(fields);
  if (typeof turns === 'string') return turns;
  const wrong = turns.find(({ role }) => !roles.has(role));
  if (wrong) return `the role "${wrong.role}", which is not one of ${[...roles].join(', ')}`;
  // Some datasets start with an assistant greeting, which is not an answer.
  return completed(turns);
}

/** Detects a question/answer record. With a `context` field it would be extractive question answering instead. */
function isPair({ question, answer, context }: Fields): boolean {
  return typeof question === 'string' && typeof answer === 'string' && context === undefined;
}

/** Returns a record's turns, including those from its `system` and `history` fields. */
function turnsIn(fields: Fields): readonly Turn[] | string {
  const turns = ownTurnsIn(fields);
  if (typeof turns === 'string') return turns;
  const { system, history } = fields;
  const systemTurns = typeof system === 'string' && system !== '' ? [{ role: 'system', content: system }] : [];
  const hasSystem = turns[0]?.role === 'system';
  const [before, others] = hasSystem ? [turns.slice(0, 1), turns.slice(1)] : [systemTurns, turns];
  const earlier = Array.isArray(history) ? history.map(earlierTurns) : [];
  if (!earlier.every((pair) => pair !== null)) return 'a history that is not a list of [question, answer] pairs';
  return [...before, ...earlier.flat(), ...others];
}

function earlierTurns(pair: unknown): readonly Turn[] | null {
  const [question, reply, ...others] = Array.isArray(pair) ? (pair as readonly unknown[]) : [];
  if (typeof question !== 'string' || typeof reply !== 'string' || others.length > 0) return null;
  return alternatingTurns([question, reply]);
}

function ownTurnsIn(fields: Fields): readonly Turn[] | string {
  const { messages, conversations, prompt, completion, instruction, input, output } = fields;
  const listed = messages ?? conversations;
  if (listed !== undefined) return turnsOf(listed);
  if (isPair(fields)) return ownTurnsIn({ prompt: fields.question, completion: fields.answer });
  if (prompt !== undefined && completion !== undefined) {
    const [question, reply] = [partOf(prompt, 'user'), partOf(completion, assistantRole)];
    if (typeof question === 'string') return question;
    return typeof reply === 'string' ? reply : [...question, ...reply];
  }
  if (typeof instruction !== 'string' || typeof output !== 'string') {
    return `${fieldsText({ fields })}, which is not a conversation`;
  }
  const more = typeof input === 'string' && input.trim() !== '' ? `\n\n${input}` : '';
  return alternatingTurns([instruction + more, output]);
}

/** Parses a prompt or completion, which is either a string or a list of turns. */
function partOf(value: unknown, role: string): readonly Turn[] | string {
  return typeof value === 'string' ? [{ role, content: value }] : turnsOf(value);
}

function turnsOf(value: unknown): readonly Turn[] | string {
  if (!Array.isArray(value)) return `${JSON.stringify(value).slice(0, 40)} instead of a list of turns`;
  const turns: Turn[] = [];
  for (const [i, one] of value.entries()) {
    const turn = turnOf(one);
    if (!turn) return `turn ${i + 1} without a role or text content`;
    turns.push(turn);
  }
  return turns;
}

/** The roles that chat templates support. */
const roles = new Set(['system', 'developer', 'user', assistantRole, 'tool', 'function']);
/** Role aliases used by ShareGPT and similar datasets. */
const roleAliases: Readonly<Record<string, string>> = {
  human: 'user',
  gpt: assistantRole,
  chatgpt: assistantRole,
  model: assistantRole,
  bot: assistantRole,
};

function turnOf(value: unknown): Turn | null {
  const { role, from, content, value: message, weight } = Object(value) as Fields;
  const rawRole = role ?? from;
  const text = textOf(content ?? message);
  if (typeof rawRole !== 'string' || text === null) return null;
  const name = rawRole.trim().toLowerCase();
  // In OpenAI's format, a weight of 0 excludes an answer from the loss.
  return { role: roleAliases[name] ?? name, content: text, ...(weight === 0 && { isLearned: false }) };
}

/** Returns a turn's text. The content may be a string or a list of parts. */
function textOf(content: unknown): string | null {
  if (typeof content === 'string') return content;
  if (!Array.isArray(content)) return null;
  const parts = content.map((part) => (Object(part) as Fields).text);
  return parts.every((part) => typeof part === 'string') ? parts.join('') : null;
}
