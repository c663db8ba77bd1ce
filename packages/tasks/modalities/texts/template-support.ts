// Probes what a chat template renders. A template silently omits what it does not know, so a conversation is converted
// to the notation that the template expects, or refused.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ChatTemplate, unlessRefused } from './chat-template.ts';
import { assistantRole, isPlainTurn, type ToolCall, type Turn, toolCallId } from './conversation.ts';

const marker = 'probe7351';
const question: Turn = { role: 'user', content: 'Who?' };
const answer: Turn = { role: assistantRole, content: 'Ada.' };
const system: Turn = { role: 'system', content: marker };
const call: ToolCall = { id: toolCallId(0), name: 'find', arguments: { name: 'Ada' } };
const markedCall: ToolCall = { ...call, id: toolCallId(1), arguments: { name: marker } };

function offering(name: string): Turn {
  const properties = { name: { type: 'string', description: 'A name.' } };
  const parameters = { type: 'object', properties, required: ['name'] };
  return { ...question, tools: [{ type: 'function', function: { name, description: 'Finds a person.', parameters } }] };
}

function calling(toolCalls: readonly ToolCall[], content = ''): Turn[] {
  return [offering(call.name), { role: assistantRole, content, toolCalls }];
}

interface Feature {
  readonly name: string;
  isIn(turn: Turn, index: number): boolean;
  /** A conversation with the marker in this feature. */
  readonly probe: readonly Turn[];
  readonly remedy: string;
}

const toolRemedy = 'use a model whose template supports tools, such as Qwen2.5 or Qwen3';
const features: readonly Feature[] = [
  {
    name: 'tool calls',
    isIn: ({ toolCalls }) => toolCalls !== undefined,
    probe: calling([markedCall]),
    remedy: toolRemedy,
  },
  {
    name: 'several tool calls in one turn',
    isIn: ({ toolCalls }) => (toolCalls?.length ?? 0) > 1,
    probe: calling([call, markedCall]),
    remedy: 'write one call per turn, or use a model such as Qwen2.5 or Qwen3',
  },
  {
    name: 'text and tool calls in one turn',
    isIn: ({ toolCalls, content }) => toolCalls !== undefined && content.trim() !== '',
    probe: calling([call], marker),
    remedy: 'remove the text, or use a model such as Qwen2.5 or Qwen3',
  },
  {
    name: 'tool definitions',
    isIn: ({ tools }) => tools !== undefined,
    probe: [offering(marker)],
    remedy: `${toolRemedy}, or add the field ("tools" or "functions") to data.ignore`,
  },
  ...['tool', 'function'].map((role) => ({
    name: `results of tool calls (the role "${role}")`,
    isIn: (turn: Turn) => turn.role === role,
    probe: [...calling([call]), { role, content: marker, resultOf: call }],
    remedy: role === 'tool' ? toolRemedy : 'use the role "tool"',
  })),
  {
    name: 'reasoning',
    isIn: ({ reasoning }) => reasoning !== undefined,
    probe: [question, { ...answer, reasoning: marker }],
    remedy:
      'use a reasoning model such as Qwen3, or add the field to data.ignore, such as messages.reasoning_content or messages.thinking',
  },
  {
    name: 'a system message',
    isIn: ({ role, content }, index) => role === 'system' && index === 0 && content.trim() !== '',
    probe: [system, question],
    remedy: 'move its text into the first user message',
  },
  {
    name: 'a system message after the first turn',
    isIn: ({ role }, index) => role === 'system' && index > 0,
    probe: [question, answer, system, question],
    remedy: 'move its text into a user message',
  },
];

/** Converts turns for a template. Throws NotSupported, naming the sample `id`, if the template would omit a part. */
export type FitTurns = (turns: readonly Turn[], id?: string) => readonly Turn[];

export function templateFitter(template: ChatTemplate): FitTurns {
  const shows = (turns: readonly Turn[]) => showsMarker(template, turns);
  const hasInlineReasoning = expectsInlineReasoning(template);
  const conversions = [
    ...(shows(calling([markedCall])) ? [] : [withTextArguments]),
    ...(shows(calling([{ ...markedCall, id: 'call_1' }])) === undefined ? [withNumberedCalls] : []),
    ...(hasInlineReasoning ? [withInlineReasoning] : []),
  ];
  const convert = (turns: readonly Turn[]) => conversions.reduce((result, next) => next(result), turns);
  // A template that rejects a role gives its own reason for each conversation. If it rejects another probe, the cause
  // may be unrelated, such as the empty text of a call.
  const omitted = features.filter(
    ({ probe }) => !(shows(convert(probe)) ?? probe.some(({ role }) => role !== 'user' && role !== assistantRole)),
  );
  return (given, id = 'a conversation') => {
    const turns = given.every(isPlainTurn) ? given : convert(given);
    const feature = omitted.find(({ isIn }) => turns.some(isIn));
    if (!feature) return turns;
    const found = `${id} has ${feature.name}, which the model's chat template does not render`;
    throw new ThawError('NotSupported', `spec.data.source: ${found}; ${feature.remedy}`);
  };
}

/** Whether a template writes the system prompt only if the user's turn is the last, as Mistral v0.3 and Nemo do. */
export function movesSystemPrompt(template: ChatTemplate): boolean {
  return (
    showsMarker(template, [system, question]) === true && showsMarker(template, [system, question, answer]) === false
  );
}

/** Returns undefined if the template rejects the turns. */
function showsMarker(template: ChatTemplate, turns: readonly Turn[]): boolean | undefined {
  return unlessRefused(() => template(turns, turns.at(-1)?.role !== assistantRole))?.includes(marker);
}

/** Whether a template has no field for reasoning, but opens or strips a <think> block, as DeepSeek-R1's does. */
function expectsInlineReasoning(template: ChatTemplate): boolean {
  const turns = [question, { ...answer, reasoning: marker }];
  if (showsMarker(template, turns)) return false;
  const prompt = unlessRefused(() => template([question], true)) ?? '';
  return (
    prompt.trimEnd().endsWith('<think>') ||
    showsMarker(template, [...withInlineReasoning(turns), question, answer]) === false
  );
}

function withInlineReasoning(turns: readonly Turn[]): readonly Turn[] {
  return turns.map(({ reasoning, ...turn }) =>
    reasoning === undefined ? turn : { ...turn, content: `<think>\n${reasoning.trim()}\n</think>\n\n${turn.content}` },
  );
}

function withTextArguments(turns: readonly Turn[]): readonly Turn[] {
  const converted = (one: ToolCall): ToolCall => ({ ...one, arguments: JSON.stringify(one.arguments) });
  return turns.map((turn) => (turn.toolCalls ? { ...turn, toolCalls: turn.toolCalls.map(converted) } : turn));
}

function withNumberedCalls(turns: readonly Turn[]): readonly Turn[] {
  const ids = turns.flatMap(({ toolCalls = [] }) => toolCalls.map(({ id }) => id));
  if (ids.every((id) => /^[a-z\d]{9}$/i.test(id))) return turns;
  const numbered = <Call extends Pick<ToolCall, 'id'>>(one: Call): Call => ({
    ...one,
    id: toolCallId(ids.indexOf(one.id)),
  });
  return turns.map((turn) => ({
    ...turn,
    ...(turn.toolCalls && { toolCalls: turn.toolCalls.map(numbered) }),
    ...(turn.resultOf && { resultOf: numbered(turn.resultOf) }),
  }));
}
