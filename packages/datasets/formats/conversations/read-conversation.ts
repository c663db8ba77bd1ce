// Normalizes a record in any chat format (OpenAI, ShareGPT, prompt-completion, Alpaca, Dolly) to a list of turns, and
// accounts for all of its fields.

import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { assistantRole, conversationFormats, type Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import {
  answerNames,
  type ConversationFields,
  conversationFields,
  fieldNamed,
} from '@thaw/tasks/modalities/texts/conversation-fields.ts';
import { isProse } from '../accounting/metadata.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { booleanIn, isEmptyValue, structureIn } from '../shared/cell-values.ts';
import { contentAt, hasTurns, isBooleanWord, reasoningNames, reasoningOf, turnsAt } from './read-turns.ts';
import { asText, RecordPart, type RecordSource } from './record-part.ts';
import { toolsAt, withLinkedResults } from './tool-calls.ts';

type Options = Pick<ReaderOptions, 'columns' | 'mayLackNamed' | 'group'>;

/** Returns a record's turns; null if its answer is marked as undesirable. Throws DataInvalid. */
export type ReadConversation = (fields: Fields, source: RecordSource) => readonly Turn[] | null;

/** Fields that classify a conversation or name its origin. */
const bookkeeping =
  /^((sub)?category|topic|subject|domain|task|lang(uage)?|model(_name)?|generator|parallel_tool_calls)$/i;
const systemNames = ['system', 'system_prompt', 'system_message', 'system_instruction'];
const namesShownMax = 5;

/** Returns a reader for the records of one dataset. */
export function conversationReader(options: Options = {}): ReadConversation {
  let isDescribed = false;
  return (fields, source) => {
    const record = new RecordPart(fields, source);
    const names = namesIn(record, options);
    const mainTurns = ownTurns(record, names, options.columns?.textPair);
    record.take(options.group ?? 'group');
    record.take(options.columns?.split ?? 'split');
    if (!isDescribed) source.ledger.describe(description(fields, names));
    isDescribed = true;
    if (record.unread.length === 0) return completed(mainTurns);
    if (isUndesirable(record)) return null;
    const turns = completed(withTools(record, withEarlierTurns(record, withReasoning(record, mainTurns))));
    const rejected = record.find(['rejected', 'rejected_response']);
    if (rejected !== undefined)
      record.report(rejected, 'preference training is not supported, so only the chosen answers are trained on');
    const isMetadata = (key: string) => (bookkeeping.test(key) && !isProse(fields[key])) || isCopy(fields[key], turns);
    record.finish(record.unread.filter((key) => source.ledger.isInspecting(key) && isMetadata(key)));
    return turns;
  };
}

function namesIn(record: RecordPart, { columns, mayLackNamed }: Options): ConversationFields {
  const detected = conversationFields(record.fields);
  if (!columns) return detected;
  const [prompt, answer] = (['text', 'label'] as const).map((column) => {
    const name = columns[column];
    if (name === undefined || name in record.fields) return name;
    return mayLackNamed
      ? undefined
      : record.refuse(fieldsText(record), `"${name}", as data.columns.${column} specifies`);
  });
  if (prompt === undefined && answer === undefined) return detected;
  if (answer === undefined && hasTurns(structureIn(record.fields[prompt ?? '']))) return { turns: prompt };
  return { prompt: prompt ?? detected.turns ?? detected.prompt, answer: answer ?? detected.answer };
}

function fieldsText({ fields }: RecordPart): string {
  return `an object with ${Object.keys(fields).slice(0, namesShownMax).join(', ') || 'nothing'}`;
}

function description(fields: Fields, { turns, prompt, answer }: ConversationFields) {
  if (turns !== undefined) {
    const format = turns === 'conversations' ? 'ShareGPT conversations' : 'chat messages';
    return { format, input: `turns in "${turns}"`, labels: `assistant turns in "${turns}"` };
  }
  const contexts = Object.keys(fields).filter((key) => key !== answer && contextNames.includes(key.toLowerCase()));
  const input = Array.from(new Set([prompt, ...contexts]), (name) => `"${name}"`).join(' and ');
  return { format: 'prompts and answers', input: `prompts in ${input}`, labels: `answers in "${answer}"` };
}

function ownTurns(record: RecordPart, { turns, prompt, answer }: ConversationFields, context?: string): Turn[] {
  if (turns !== undefined) {
    const listed = turnsAt(record, turns);
    const last = listed.at(-1)?.role === 'user' ? record.find(answerNames) : undefined;
    return last === undefined ? listed : [...listed, ...sideAt(record, last, assistantRole)];
  }
  if (prompt === undefined || answer === undefined) {
    const expected = `${conversationFormats}; for other names, set data.columns.text and data.columns.label`;
    return record.refuse(`${fieldsText(record)}, which is not a conversation`, expected);
  }
  const answers = sideAt(record, answer, assistantRole);
  // Preference datasets repeat the prompt in each alternative.
  if (answer !== 'completion' && /^(system|user)$/.test(answers[0]?.role ?? '')) return answers;
  const prompts = sideAt(record, prompt, 'user');
  const last = prompts.pop() ?? record.refuseField(prompt, 'a prompt');
  const content = last.role === 'user' ? withContext(record, last.content, { prompt, context }) : last.content;
  return [...prompts, { ...last, content }, ...answers];
}

/** Reads a prompt or an answer: a text, a JSON value, or turns. Null has no turns. */
function sideAt(record: RecordPart, key: string, role: string): Turn[] {
  const value = record.take(key);
  if (hasTurns(record.source.fileType === 'csv' ? structureIn(value) : value)) return turnsAt(record, key);
  if (typeof value !== 'string' && isEmptyValue(value)) return [];
  // A list could be alternative answers, or one answer in JSON.
  if (Array.isArray(value)) return record.refuseField(key, 'one text, or a list of turns');
  return [{ role, content: asText(value) }];
}

const contextNames = ['instruction', 'input', 'context'];

/** Adds the fields that a prompt refers to, unless it already quotes them. Alpaca's input is always added. */
function withContext(
  record: RecordPart,
  text: string,
  names: Record<'prompt' | 'context', string | undefined>,
): string {
  let content = text;
  for (const key of new Set([...contextNames.map((name) => record.find([name])), names.context])) {
    const value = record.take(key);
    if (isEmptyValue(value)) continue;
    const isPassages = Array.isArray(value) && value.every((one) => typeof one === 'string');
    const more = isPassages ? value.join('\n\n') : asText(value);
    const isAlpaca = `${names.prompt} ${key}`.toLowerCase() === 'instruction input';
    if (!isAlpaca && content.includes(more.trim())) continue;
    content = /^instruction$/i.test(key ?? '') ? `${more}\n\n${content}` : `${content}\n\n${more}`;
  }
  return content;
}

/** Counts a record whose answer the model must not give, as KTO datasets mark it. */
function isUndesirable(record: RecordPart): boolean {
  const key = record.find(['kto_tag', 'desirable', 'label']);
  if (key === undefined) return false;
  const value = record.fields[key];
  if (booleanIn(value) === undefined) return false;
  if (/^label$/i.test(key) && !isBooleanWord(value)) {
    record.report(key, 'all answers are trained on; to exclude an undesirable one, write its label as false');
    return false;
  }
  if (booleanIn(record.take(key))) return false;
  const { ledger, location } = record.source;
  const remedy = 'preference training (KTO) is not supported, so only the desirable answers are trained on';
  ledger.skip({ kind: 'row', name: 'undesirable', value: { [key]: value }, location, remedy });
  return true;
}

/** Adds a record's reasoning to its last answer. */
function withReasoning(record: RecordPart, turns: Turn[]): Turn[] {
  const [key, last] = [record.find(reasoningNames), turns.at(-1)];
  if (key === undefined || last?.role !== assistantRole || last.reasoning !== undefined) return turns;
  // A single word is a setting, such as "on" or "high".
  if (/^\w+$/.test(asText(record.fields[key]))) return turns;
  const reasoning = reasoningOf(record, last.content).join('\n\n');
  return reasoning === '' ? turns : turns.with(-1, { ...last, reasoning });
}

/** Adds the system prompt and the history. A system turn takes precedence over the field. */
function withEarlierTurns(record: RecordPart, turns: Turn[]): Turn[] {
  const historyKey = record.find(['history', 'chat_history']);
  const history = historyKey === undefined ? [] : turnsAt(record, historyKey);
  if (turns[0]?.role === 'system') return turns.toSpliced(1, 0, ...history);
  const key = fieldNamed(record.fields, systemNames);
  const content = key === undefined || history[0]?.role === 'system' ? undefined : systemPromptAt(record, key);
  return [...(content ? [{ role: 'system', content }] : []), ...history, ...turns];
}

function systemPromptAt(record: RecordPart, key: string): string | undefined {
  const value = record.take(key);
  if (!isFields(value)) return contentAt(record, key).text;
  const message = record.child(key, value);
  const { text } = contentAt(message, message.find(['parts', 'text']) ?? 'content');
  message.finish(['role', 'type']);
  return text;
}

function withTools(record: RecordPart, turns: Turn[]): Turn[] {
  const [key, first] = [record.find(['tools', 'functions', 'available_tools']), turns[0]];
  if (key === undefined || !first) return turns;
  const tools = toolsAt(record, key);
  // Hermes datasets write the definitions into the system prompt, and the calls into the answers.
  const isQuoted = (name: unknown) => [`"${name}"`, `'${name}'`].some((one) => first.content.includes(one));
  const areWritten =
    first.role === 'system' &&
    !turns.some(({ toolCalls }) => toolCalls) &&
    tools.every((tool) => isQuoted(tool.function.name));
  return tools.length === 0 || areWritten ? turns : turns.with(0, { ...first, tools });
}

/** Links tool results, and excludes a greeting before the first user message from the loss. */
function completed(turns: readonly Turn[]): Turn[] {
  const firstUserTurn = turns.findIndex(({ role }) => role === 'user');
  return withLinkedResults(turns).map((turn, i) =>
    turn.role === assistantRole && (firstUserTurn < 0 || i < firstUserTurn) ? { ...turn, isLearned: false } : turn,
  );
}

/** A shorter text can be part of a turn by chance. */
const quotedCharactersMin = 20;

/** Whether a value repeats a turn, as UltraChat's `prompt` does, or all of them, as Alpaca's `text` does. */
function isCopy(value: unknown, turns: readonly Turn[]): boolean {
  if (typeof value !== 'string') return false;
  const text = value.trim();
  const repeats = ({ content }: Turn) =>
    text.length < quotedCharactersMin ? content.trim() === text : content.includes(text);
  return (
    turns.some(repeats) || turns.every(({ content }) => content.split('\n\n').every((one) => text.includes(one.trim())))
  );
}
