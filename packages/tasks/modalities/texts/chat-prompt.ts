// Tokenizes a conversation as a generation prompt that fits the model's context length.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Turn } from './conversation.ts';
import type { ChatTokenizer } from './encode-conversation.ts';

export interface ChatPromptOptions extends Omit<ChatTokenizer, 'end'> {
  /** The context length in tokens. */
  readonly contextLength: number;
  /** Maximum number of new tokens. */
  readonly tokens: number;
  /** Whether the oldest turns may be dropped to make room for the answer. */
  readonly mayForget?: boolean | undefined;
}

export interface ChatPrompt {
  readonly ids: readonly number[];
  /** The number of turns dropped after the system prompt. */
  readonly forgotten: number;
}

/** LiteLLM and LangChain recognize this error by the words "prompt is too long". */
const tooLong = 'the prompt is too long: found a conversation that leaves no room for an answer';

/** Renders and tokenizes a prompt. Throws DataInvalid if the chat template rejects the turns or they are too long. */
export function chatPromptTokens(turns: readonly Turn[], options: ChatPromptOptions): ChatPrompt {
  const { contextLength, tokens, mayForget } = options;
  const first = turns[0]?.role === 'system' ? 1 : 0;
  let prompt = { ids: tokensOf(turns, options), forgotten: 0 };
  const isFull = prompt.ids.length + Math.min(tokens, contextLength / 4) > contextLength;
  // Dropping turns invalidates the KV cache, so drop many at once to make that rare.
  for (
    let from = first + 1;
    mayForget && isFull && from < turns.length && prompt.ids.length > contextLength / 2;
    from++
  ) {
    if (turns[from]?.role !== 'user') continue;
    prompt = { ids: tokensOf([...turns.slice(0, first), ...turns.slice(from)], options), forgotten: from - first };
  }
  if (prompt.ids.length < contextLength) return prompt;
  const expected = `expected fewer than the context length of ${contextLength}`;
  throw new ThawError('DataInvalid', `${tooLong}, with ${prompt.ids.length} tokens; ${expected}`);
}

/**
 * Returns whether an error reports an exceeded context length. It matches the message, because the error may come from
 * another process.
 */
export function isTooLong({ code, message }: ThawError): boolean {
  return code === 'DataInvalid' && message.startsWith(tooLong);
}

function tokensOf(turns: readonly Turn[], { template, encodePart }: ChatPromptOptions): readonly number[] {
  try {
    return encodePart(template(turns, true));
  } catch (cause) {
    if (!(cause instanceof BadSample)) throw cause;
    const roles = turns.map(({ role }) => role).join(', ');
    throw new ThawError('DataInvalid', `found a conversation of ${roles}, and ${cause.message}`, { cause });
  }
}
