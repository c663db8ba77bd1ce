// Finds non-fatal issues in a conversation: roles out of order, and answers that exceed the sequence length.

import { assistantRole, type Turn } from './conversation.ts';
import { type ChatTokenizer, type EncodedConversation, encodeConversation } from './encode-conversation.ts';

/** Each issue is phrased as the end of a sentence. `tokens` is the sequence length. Throws BadSample. */
export function conversationIssues(
  turns: readonly Turn[],
  { tokens, ...speaker }: ChatTokenizer & { readonly tokens: number },
): string[] {
  return [...orderIssues(turns), ...lengthIssues(encodeConversation(turns, speaker), tokens)];
}

/** Reports the first turn that is out of order. A greeting before the first user message is allowed. */
function orderIssues(turns: readonly Turn[]): string[] {
  const isSystem = ({ role }: Turn): boolean => role === 'system' || role === 'developer';
  for (const [i, turn] of turns.entries()) {
    const before = turns[i - 1];
    if (!before) continue;
    if (isSystem(turn) && !isSystem(before))
      return [`has roles out of order: turn ${i + 1} is a ${turn.role} message after other roles`];
    if (turn.role === before.role && ['user', assistantRole].includes(turn.role))
      return [`has roles out of order: turns ${i} and ${i + 1} are both ${turn.role} messages`];
  }
  return turns.at(-1)?.role === 'user' ? [`has no answer to its last question, turn ${turns.length}`] : [];
}

function lengthIssues(sequences: readonly EncodedConversation[], tokens: number): string[] {
  const targetsFrom = (from: number): number =>
    sequences.reduce((sum, one) => sum + one.learned.slice(from).filter(Boolean).length, 0);
  const [all, lost] = [targetsFrom(0), targetsFrom(tokens)];
  if (lost === 0) return [];
  const needed = Math.max(...sequences.map((one) => one.learned.lastIndexOf(true) + 1));
  const remedy = `it needs model.input.tokens: ${needed}`;
  if (lost === all) return [`is skipped, because its answer starts after the first ${tokens} tokens; ${remedy}`];
  return [`is truncated at ${tokens} tokens, which drops ${lost} of ${all} answer tokens; ${remedy}`];
}
