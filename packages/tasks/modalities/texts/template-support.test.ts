import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTemplate } from './chat-template.ts';
import type { Turn } from './conversation.ts';
import { encodeConversation } from './encode-conversation.ts';
import { movesSystemPrompt, templateFitter } from './template-support.ts';

const asked = { role: 'user', content: 'Who?' };
const said = { role: 'assistant', content: 'Ada.' };
const call = { id: 'c1', name: 'find', arguments: { year: 1815 } };
const calling = { ...said, content: '', toolCalls: [call] };

/** Encodes turns with a template that writes `body` for each. Training targets are in «». */
function encoded(body: string, turns: readonly Turn[]): string[] {
  const template = openTemplate({
    chat_template: `{% for m in messages %}{{ m.role[0] }}:${body};{% endfor %}{{ 'a:' if add_generation_prompt }}`,
  });
  const movesSystem = movesSystemPrompt(template) || undefined;
  const encodePart = (text: string) => [...Buffer.from(text)];
  return encodeConversation(
    turns,
    { template, encodePart, end: undefined, fit: templateFitter(template), movesSystem },
    'a:1',
  ).map(({ ids, learned }) =>
    ids
      .map((id, i) => (learned[i] ? `«${String.fromCharCode(id)}»` : String.fromCharCode(id)))
      .join('')
      .replaceAll('»«', ''),
  );
}

const eachCall = (body: string): string => `{% for c in m.tool_calls or [] %}${body}{% endfor %}`;
const calls = eachCall('{{ c.function.arguments | tojson }}');

test('the loss covers tool calls and reasoning, but not tool definitions or tool results', () => {
  const body = `{{ tools | tojson if tools and loop.first }}{{ m.thinking }}{{ m.content }}${calls}`;
  const result = { role: 'tool', content: '1', resultOf: call };
  assert.deepEqual(encoded(body, [{ ...asked, tools: [{ a: 1 }] }, calling, result, { ...said, reasoning: 'Hm.' }]), [
    'u:[{"a": 1}]Who?;a:«{"year": 1815};»t:1;a:«Hm.Ada.;»',
  ]);
});

test('content that the chat template would drop is rejected with an error that names it', () => {
  const plain = "{{ m.content if m.role in ['user', 'assistant'] }}";
  for (const [body, turns, name] of [
    [plain, [asked, calling], 'tool calls'],
    [plain, [{ ...asked, tools: [{}] }, said], 'tool definitions'],
    [plain, [asked, { ...said, reasoning: 'Hm.' }], 'reasoning'],
    [plain, [asked, said, { role: 'tool', content: '1' }, said], 'results of tool calls'],
    [plain, [{ role: 'system', content: 'Hm' }, asked, said], 'a system message'],
    ["{{ m.content or raise_exception('empty') }}", [asked, { ...calling, content: 'Wait.' }], 'tool calls'],
    [calls, [asked, { ...calling, content: 'Wait.' }], 'text and tool calls'],
    [eachCall('{{ c | tojson if loop.first }}'), [asked, { ...calling, toolCalls: [call, call] }], 'several'],
  ] as const)
    assert.throws(() => encoded(body, turns), { code: 'NotSupported', message: new RegExp(`a:1 has ${name}`) });
});

test('tool call arguments, call IDs and reasoning are converted to the format that the chat template expects', () => {
  const strings = eachCall('{{ c.function.arguments if c.function.arguments is string }}');
  assert.deepEqual(encoded(strings, [asked, calling]), ['u:;a:«{"year":1815};»']);
  const ids = eachCall("{{ c.id if c.id | length == 9 else raise_exception('id') }}") + calls;
  assert.deepEqual(encoded(ids, [asked, calling]), ['u:;a:«call00000{"year": 1815};»']);
  assert.deepEqual(encoded("{{ m.content.split('</think>')[-1] }}", [asked, { ...said, reasoning: 'Hm.' }]), [
    'u:Who?;a:«<think>\nHm.\n</think>\n\nAda.;»',
  ]);
});

test('each reply is trained separately if the chat template puts the system prompt in the last user turn', () => {
  const body =
    "{{ messages[0].content if loop.last and m.role == 'user' and messages[0].role == 'system' }}{{ m.content if m.role != 'system' }}";
  assert.deepEqual(encoded(body, [{ role: 'system', content: 'Hm ' }, asked, said, asked, said]), [
    's:;u:Hm Who?;a:«Ada.;»',
    's:;u:Who?;a:Ada.;u:Hm Who?;a:«Ada.;»',
  ]);
});

test('a conversation with tools uses the template named tool_use', () => {
  const template = openTemplate({ chat_template: ['default', 'tool_use'].map((name) => ({ name, template: name })) });
  assert.deepEqual([template([asked], true), template([{ ...asked, tools: [{}] }], true)], ['default', 'tool_use']);
});
