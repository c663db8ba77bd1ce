// Reads a list of turns with their roles, content parts, reasoning, tool calls and loss flags. Turns are stored as
// JSON, so the order of their keys is part of the dataset's digest.

import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { assistantRole, type ToolCall, type Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { conversationFields, fieldNamed } from '@thaw/tasks/modalities/texts/conversation-fields.ts';
import { booleanIn, isEmptyValue, structureIn } from '../shared/cell-values.ts';
import { asText, type RecordPart } from './record-part.ts';
import { toolCallOf, toolCallsAt } from './tool-calls.ts';

const roleNames = ['role', 'from', 'speaker', 'sender'];
const contentNames = ['content', 'value', 'text', 'message', 'parts', 'refusal'];
export const reasoningNames = ['reasoning_content', 'reasoning', 'thinking', 'thought', 'thoughts'];
const turnMetadata = ['markdown', 'model', 'finish_reason', 'lang', 'language', 'eot'];

/** The role of a turn whose content is a tool call, as in LLaMA-Factory and ms-swift. */
const callRole = 'function_call';
const roles = new Map(
  Object.entries({
    system: 'system developer',
    user: 'user human prompter',
    assistant: 'assistant gpt chatgpt model bot ai bing bard',
    tool: 'tool observation ipython tool_response function_response',
    function: 'function',
    [callRole]: 'function_call tool_call',
  }).flatMap(([role, names]) => names.split(' ').map((name) => [name, role] as const)),
);

/** Whether a value is a turn or a list of turns. */
export function hasTurns(value: unknown): boolean {
  const first: unknown = Array.isArray(value) ? value[0] : value;
  return isFields(first) && roleOf(first[fieldNamed(first, roleNames) ?? '']) !== undefined;
}

function roleOf(name: unknown): string | undefined {
  return typeof name === 'string'
    ? (roles.get(name) ?? roles.get(name.trim().toLowerCase().replace('-', '_')))
    : undefined;
}

/** Reads the turns in a field. Throws DataInvalid. */
export function turnsAt(record: RecordPart, key: string): Turn[] {
  const value = structureIn(record.take(key));
  const items: unknown = isFields(value) ? rowsOf(value) : value;
  if (!Array.isArray(items)) return record.refuseField(key, 'a list of turns');
  if (isAlternating(items)) return alternatingTurns(items);
  const turns: Turn[] = [];
  for (const [index, stored] of items.entries()) {
    const item = structureIn(stored);
    if (isFields(item)) addTurn(turns, record.child(key, item), index + 1);
    else if (Array.isArray(item) && item.length === 2 && isAlternating(item)) turns.push(...pairedTurns(item));
    else record.refuseField(key, 'a list of turns, or of [question, answer] pairs');
  }
  return turns;
}

/** The `datasets` library stores a sequence of objects as an object of lists. Any other object is a single turn. */
function rowsOf(value: Fields): Fields[] {
  const columns = Object.values(value);
  if (!columns.every(Array.isArray)) return [value];
  return Array.from({ length: Math.max(0, ...columns.map(({ length }) => length)) }, (_, row) =>
    Object.fromEntries(Object.keys(value).map((name, i) => [name, columns[i]?.[row]])),
  );
}

function isAlternating(items: unknown[]): items is string[] {
  return items.length % 2 === 0 && items.every((one) => typeof one === 'string') && !hasTurns(structureIn(items[0]));
}

function alternatingTurns(texts: readonly string[]): Turn[] {
  return texts.map((content, i) => ({ role: i % 2 === 0 ? 'user' : assistantRole, content }));
}

/** Reads [question, answer], or [role, content] as LangChain writes it. */
function pairedTurns([first = '', content = '']: readonly string[]): Turn[] {
  const role = /^(system|user|human|assistant|ai|gpt)$/.test(first) ? roleOf(first) : undefined;
  return role === undefined ? alternatingTurns([first, content]) : [{ role, content }];
}

function addTurn(turns: Turn[], turn: RecordPart, number: number): void {
  const name = turn.take(turn.find(roleNames));
  const role = roleOf(name);
  if (name === undefined) turns.push(...exchangeOf(turn, number));
  else if (role === undefined)
    turn.refuse(`the role ${JSON.stringify(name)}`, 'system, developer, user, assistant, tool or function');
  else if (role === callRole) addCalls(turns, turn);
  else turns.push(...messageOf(turn, role, number));
  turn.finish(turnMetadata);
}

/** Reads a question and its answer from one object, as XTuner writes them. */
function exchangeOf(turn: RecordPart, number: number): Turn[] {
  const { prompt, answer } = conversationFields(turn.fields);
  const [question, content] = [turn.take(prompt), turn.take(answer)];
  if (typeof question !== 'string' || typeof content !== 'string')
    return turn.refuse(`turn ${number} without a role`, '"role" and "content", or "from" and "value"');
  const system = turn.take(turn.find(['system']));
  return [
    ...(system === undefined ? [] : [{ role: 'system', content: asText(system) }]),
    { role: 'user', content: question },
    { role: assistantRole, content, ...lossOf(turn, assistantRole) },
  ];
}

/** Calls that directly follow an assistant turn are part of it, because the model must not stop between them. */
function addCalls(turns: Turn[], turn: RecordPart): void {
  const calls = toolCallsAt(turn, turn.find(contentNames) ?? 'content');
  const loss = lossOf(turn, assistantRole);
  const last = turns.at(-1);
  const before = last?.role === assistantRole && last.isLearned === loss.isLearned ? turns.pop() : undefined;
  turns.push({
    role: assistantRole,
    content: '',
    ...before,
    ...loss,
    toolCalls: [...(before?.toolCalls ?? []), ...calls],
  });
}

function messageOf(turn: RecordPart, role: string, number: number): Turn[] {
  const key = fieldNamed(turn.fields, contentNames) ?? 'content';
  const isResult = role === 'tool' || role === 'function';
  const { text, thoughts, calls, results } = contentAt(turn, key, isResult);
  const hasMore = Object.keys(turn.fields).length > (text === undefined ? 1 : 2);
  if (hasMore && role === assistantRole) {
    const callsKey = turn.find(['tool_calls']) ?? turn.find(['function_call', 'function_calls', 'tool_call']);
    if (callsKey !== undefined) calls.push(...toolCallsAt(turn, callsKey));
    thoughts.push(...reasoningOf(turn, text ?? ''));
  }
  if (role !== assistantRole && calls.length + thoughts.length > 0)
    turn.refuse(`a tool call or reasoning in turn ${number}, a ${role} message`, 'them in assistant turns only');
  if (results.length > 0 && !text) return results;
  if (text === undefined && calls.length === 0) {
    if (role === 'system') return [];
    turn.refuse(`turn ${number} without text content`, `a text in "${turn.nameOf(key)}"`);
  }
  results.push({
    role,
    content: text ?? '',
    ...(hasMore && lossOf(turn, role)),
    ...(thoughts.length > 0 && { reasoning: thoughts.join('\n\n') }),
    ...(calls.length > 0 && { toolCalls: calls }),
    ...(isResult && { resultOf: callReference(turn) }),
  });
  return results;
}

/** Reads the reasoning fields that neither the answer nor another field repeats. Throws DataInvalid. */
export function reasoningOf(owner: RecordPart, answer: string): string[] {
  const texts = reasoningNames.flatMap((name) => {
    const key = owner.find([name]);
    if (key === undefined) return [];
    const text = owner.take(key);
    if (typeof text !== 'string') return owner.refuseField(key, 'reasoning as a string');
    return answer.includes(text.trim()) ? [] : [text];
  });
  return [...new Set(texts)];
}

function callReference(result: RecordPart): Pick<ToolCall, 'id' | 'name'> {
  const textOf = (...names: string[]): string => asText(result.take(result.find(names)) ?? '');
  return { id: textOf('tool_call_id', 'tool_use_id', 'call_id'), name: textOf('name', 'tool_name') };
}

interface Content {
  text: string | undefined;
  readonly thoughts: string[];
  readonly calls: ToolCall[];
  /** Tool results, which Anthropic's format nests in a user message. */
  readonly results: Turn[];
}

/** Reads a string or a list of content parts. With `mayBeData`, a list can also be a tool's JSON output. */
export function contentAt(owner: RecordPart, key: string, mayBeData = false): Content {
  const value = owner.take(key) ?? undefined;
  const content: Content = { text: undefined, thoughts: [], calls: [], results: [] };
  const areParts = Array.isArray(value) ? !mayBeData || value.some(isPart) : !mayBeData && isPart(value);
  if (value !== undefined) content.text = areParts ? '' : asText(value);
  for (const part of areParts ? [value].flat() : []) {
    if (typeof part === 'string') content.text += part;
    else if (isFields(part)) addPart(content, owner.child(key, part));
    else owner.refuseField(key, 'a text, or a list of content parts');
  }
  return content;
}

function isPart(value: unknown): boolean {
  if (!isFields(value)) return false;
  return /^(\w+_)?(text|image|audio|video)(_url)?$/.test(String(value.type ?? Object.keys(value)));
}

function addPart(content: Content, part: RecordPart): void {
  const type = asText(part.take('type') ?? 'text');
  if (/^(tool_use|tool_call|function_call)$/.test(type)) {
    content.calls.push(toolCallOf(part));
    return;
  }
  if (type === 'tool_result') {
    const { text = '' } = contentAt(part, 'content', true);
    content.results.push({ role: 'tool', content: text, resultOf: callReference(part) });
  } else {
    const isThought = reasoningNames.includes(type) || (part.fields.thought === true && part.take('thought'));
    const text = part.take(fieldNamed(part.fields, ['text', type, 'content', 'value']));
    if (typeof text !== 'string' || !(isThought || /text$|^refusal$/.test(type))) {
      const found = type === 'text' ? `with ${Object.keys(part.fields).join(', ')}` : `of type "${type}"`;
      part.refuse(
        `a content part ${found}`,
        'text, reasoning or tool calls; chat models read no images, video or audio',
      );
    }
    const flag = part.find(flagNames);
    if (flag !== undefined) part.refuseField(flag, wholeTurns);
    if (isThought) content.thoughts.push(text);
    else content.text += text;
  }
  part.finish(['signature', 'cache_control']);
}

/** Flags for which true excludes a turn from the loss. For the others, false does. */
const maskNames = ['mask', 'masked', 'ignore_loss', 'no_loss'];
const flagNames = [
  ...maskNames,
  ...'weight loss train training trainable learn loss_mask step_loss_mask loss_weight loss_scale compute_loss'.split(
    ' ',
  ),
  ...'calculate_loss train_detail training_detail'.split(' '),
];
const wholeTurns = 'a loss flag for a whole turn: true, false, 1 or 0';

function lossOf(turn: RecordPart, role: string): Pick<Turn, 'isLearned'> {
  let isExcluded = false;
  for (const key of turn.unread) {
    const [name, value] = [key.toLowerCase(), turn.fields[key]];
    const isFlag = flagNames.includes(name) || (name === 'label' && isBooleanWord(value));
    if (!isFlag || isEmptyValue(value)) continue;
    const isIncluded = (booleanIn(turn.take(key)) ?? turn.refuseField(key, wholeTurns)) !== maskNames.includes(name);
    if (role === assistantRole) isExcluded ||= !isIncluded;
    else if (isIncluded) turn.report(key, 'only assistant turns are trained on');
  }
  // `weight: 0` has no effect in other roles, but it is part of the digest.
  return isExcluded || turn.fields.weight === 0 ? { isLearned: false } : {};
}

/** Whether a value is true or false. In a field named `label`, 0 and 1 could be class indices. */
export function isBooleanWord(value: unknown): boolean {
  return typeof value === 'boolean' || (typeof value === 'string' && /^(true|false)$/i.test(value));
}
