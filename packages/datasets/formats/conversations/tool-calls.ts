// Reads tool definitions and tool calls as OpenAI, Anthropic, transformers and LLaMA-Factory write them.

import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { type ToolCall, type Turn, toolCallId } from '@thaw/tasks/modalities/texts/conversation.ts';
import { isEmptyValue, structureIn } from '../shared/cell-values.ts';
import { asText, type RecordPart } from './record-part.ts';

/** Reads one call or a list of calls, which may be JSON text. Throws DataInvalid. */
export function toolCallsAt(owner: RecordPart, key: string): ToolCall[] {
  const objects = objectsAt(owner, key, 'tool calls with "name" and "arguments"');
  return objects.map((call) => toolCallOf(owner.child(key, call)));
}

/** Reads a call; its id is empty if it has none. Throws DataInvalid. */
export function toolCallOf(outer: RecordPart): ToolCall {
  const id = asText(outer.take(outer.find(['call_id', 'id'])) ?? '');
  const wrapper = outer.find(['function', 'value']) ?? '';
  const nested = structureIn(outer.fields[wrapper]);
  const call = isFields(nested) ? outer.child(wrapper, nested) : outer;
  const name = call.take('name');
  if (typeof name !== 'string' || name === '') return call.refuseField('name', 'the function name of a tool call');
  const key = call.find(['arguments', 'parameters', 'args', 'input']);
  const values = structureIn(call.take(key)) ?? {};
  if (!isFields(values)) return call.refuseField(key ?? '', 'the arguments of a tool call as a JSON object');
  if (call !== outer) {
    outer.take(wrapper);
    call.finish();
  }
  outer.take('type');
  outer.finish();
  return { id, name, arguments: values };
}

/** Reads tool definitions into OpenAI's format. Throws DataInvalid. */
export function toolsAt(record: RecordPart, key: string): { readonly function: Fields }[] {
  const expected = 'a list of tool definitions with "name" and "parameters"';
  return objectsAt(record, key, expected).map((tool) => {
    if (isFields(tool.function)) return { ...tool, function: tool.function };
    const { type: _type, input_schema: parameters, ...definition } = tool;
    if (typeof tool.name !== 'string') return record.refuseField(key, expected);
    return { type: 'function', function: parameters ? { ...definition, parameters } : definition };
  });
}

function objectsAt(owner: RecordPart, key: string, expected: string): Fields[] {
  const stored = owner.take(key);
  if (stored === 'null') return [];
  const value = structureIn(owner.source.fileType === 'parquet' ? withoutNulls(stored) : stored);
  const objects = [value].flat().map(structureIn);
  if (!objects.every(isFields)) return owner.refuseField(key, expected);
  return objects.filter((one) => !Object.values(one).every(isEmptyValue));
}

function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isFields(value)) return value;
  const filled = Object.entries(value).filter(([, one]) => one !== null);
  return Object.fromEntries(filled.map(([key, one]) => [key, withoutNulls(one)]));
}

/** Gives each call an id, and links each result to its call: by id, by name, or else by order. */
export function withLinkedResults(turns: readonly Turn[]): Turn[] {
  let count = 0;
  let pending: ToolCall[] = [];
  return turns.map((turn) => {
    if (turn.toolCalls) {
      const toolCalls = turn.toolCalls.map((call) => ({ ...call, id: call.id || toolCallId(count++) }));
      pending = [...toolCalls, ...pending];
      return { ...turn, toolCalls };
    }
    if (!turn.resultOf) return turn;
    const { resultOf, ...result } = turn;
    const call =
      pending.find(({ id }) => id === resultOf.id) ?? pending.find(({ name }) => name === resultOf.name) ?? pending[0];
    pending = pending.filter((other) => other !== call);
    return call ? { ...result, role: 'tool', resultOf: { id: call.id, name: call.name } } : result;
  });
}
