// Parses a chat completion request. Unsupported fields that would affect the reply are rejected by name, never ignored.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { defaultSampling } from '@thaw/engine/text-generation/sample-token.ts';
import type { Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { z } from 'zod';
import { InvalidField } from './chat-errors.ts';

/** Description of the expected request body, for error messages. */
export const wanted = 'JSON: {"messages": [{"role": "user", "content": "…"}]}';

export interface ChatRequest {
  readonly turns: readonly Turn[];
  /** Maximum number of new tokens. */
  readonly tokens: number;
  readonly temperature: number;
  readonly topP: number;
  /** Absent for a random seed per request. */
  readonly seed: number | undefined;
  readonly stops: readonly string[];
  readonly isStreamed: boolean;
  /** Whether the stream ends with a token usage chunk. */
  readonly streamsUsage: boolean;
}

/** Default limit on new tokens, because small models may never stop. */
const defaultMaxTokens = 4096;
const stopsMax = 16;
const stopCharactersMax = 256;

const stop = z.string().max(stopCharactersMax);
const requestSchema = z.object({
  messages: z.array(z.unknown()).min(1),
  max_tokens: z.int().min(1).optional(),
  max_completion_tokens: z.int().min(1).optional(),
  temperature: z.number().min(0).max(100).default(defaultSampling.temperature),
  top_p: z.number().min(0).max(1).default(defaultSampling.topP),
  // Seeds have up to 64 bits, which are more than z.int() takes.
  seed: z.number().refine(Number.isInteger, 'expected an integer').optional(),
  stop: z.preprocess((value) => [value].flat(), z.array(stop).max(stopsMax)).default([]),
  stream: z.boolean().default(false),
  stream_options: z.object({ include_usage: z.boolean().nullish() }).optional(),
});

/** Fields that do not affect the reply. The server has one model, whichever name is requested. */
const ignoredFields = new Set([
  ...['model', 'user', 'metadata', 'store', 'service_tier', 'safety_identifier'],
  ...['parallel_tool_calls', 'prompt_cache_key', 'prompt_cache_retention', 'prompt_cache_options'],
  // A plain reply is valid unless `tool_choice` or `function_call` demands a call. Open WebUI always offers tools.
  ...['tools', 'functions'],
]);

/** Unsupported fields with their no-op values, which many clients always send. */
const noOpValues = new Map<string, readonly unknown[]>([
  ['n', [1]],
  ['reasoning_effort', ['none']],
  ['verbosity', ['medium']],
  ['tool_choice', ['none', 'auto']],
  ['function_call', ['none', 'auto']],
  ['logprobs', [false]],
  ['top_logprobs', [0]],
  ['logit_bias', [{}]],
  ['frequency_penalty', [0]],
  ['presence_penalty', [0]],
  ['response_format', [{ type: 'text' }]],
  ['modalities', [['text']]],
]);

/** Throws DataInvalid. */
export function parseChatRequest(sent: unknown): ChatRequest {
  if (typeof sent !== 'object' || sent === null || Array.isArray(sent))
    throw new ThawError('DataInvalid', `found ${shown(sent)}; expected ${wanted}`);
  const fields = Object.entries(sent).filter(([, value]) => value !== null);
  for (const [name, value] of fields) requireSupported(name, value);
  const { data, error } = requestSchema.safeParse(Object.fromEntries(fields));
  if (!data) {
    const [issue] = error.issues;
    throw new InvalidField(String(issue?.path[0]), issue?.message ?? `expected ${wanted}`);
  }
  return {
    turns: data.messages.map((message, i) => parseTurn(message, `messages[${i}]`)),
    tokens: data.max_completion_tokens ?? data.max_tokens ?? defaultMaxTokens,
    temperature: data.temperature,
    topP: data.top_p,
    seed: data.seed,
    stops: data.stop.filter((one) => one !== ''),
    isStreamed: data.stream,
    streamsUsage: data.stream_options?.include_usage === true,
  };
}

function requireSupported(name: string, value: unknown): void {
  if (Object.hasOwn(requestSchema.shape, name) || ignoredFields.has(name)) return;
  const acceptedValues = (noOpValues.get(name) ?? []).map((one) => JSON.stringify(one));
  if (acceptedValues.includes(JSON.stringify(value))) return;
  throw unsupported(name, value, [...acceptedValues, 'no such field'].join(' or '));
}

const roles = new Map([
  ['system', 'system'],
  ['developer', 'system'],
  ['user', 'user'],
  ['assistant', 'assistant'],
]);

function parseTurn(message: unknown, fieldPath: string): Turn {
  const fields = Object(message) as Readonly<Record<string, unknown>>;
  const role = roles.get(String(fields.role));
  if (!role) throw unsupported(`${fieldPath}.role`, fields.role, `one of ${[...roles.keys()].join(', ')}`);
  const call = ['tool_calls', 'function_call', 'audio'].find((name) => [fields[name] ?? []].flat().length > 0);
  if (call) throw unsupported(`${fieldPath}.${call}`, fields[call], 'no such field');
  const { content } = fields;
  if (typeof content === 'string') return { role, content };
  if (Array.isArray(content))
    return { role, content: content.map((part, i) => parseTextPart(part, `${fieldPath}.content[${i}]`)).join('') };
  throw new InvalidField(
    `${fieldPath}.content`,
    `found ${shown(content)}; expected a string, or an array of text parts`,
  );
}

function parseTextPart(part: unknown, fieldPath: string): string {
  const { type, text } = Object(part) as Readonly<Record<string, unknown>>;
  if (type !== 'text') throw unsupported(`${fieldPath}.type`, type, '"text"');
  if (typeof text === 'string') return text;
  throw new InvalidField(`${fieldPath}.text`, `found ${shown(text)}; expected a string`);
}

function unsupported(field: string, value: unknown, expected: string): InvalidField {
  const found = value === undefined ? 'nothing' : `${shown(value)}, which Thaw does not support`;
  return new InvalidField(field, `found ${found}; expected ${expected}`, 'unsupported_parameter');
}

const shownCharactersMax = 60;

function shown(value: unknown): string {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length > shownCharactersMax ? `${text.slice(0, shownCharactersMax)}…` : text;
}
