import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isConversation, isLearned, type Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { parseConversation } from '../../testing/parse-conversation.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { isEmptyValue } from '../shared/cell-values.ts';
import { conversationReader } from './read-conversation.ts';

const [user, assistant] = ['user', 'assistant'] as const;
const asked = { role: user, content: 'Who?' };
const said = { role: assistant, content: 'Ada.' };

it('every supported conversation format is parsed', () => {
  for (const fields of [
    { messages: [asked, said] },
    { messages: [asked, { role: assistant, content: [{ type: 'text', text: 'Ada.' }] }] },
    { conversations: [{ from: 'human', value: 'Who?' }, { from: 'gpt', value: 'Ada.' }] }, // biome-ignore format: a table
    { prompt: 'Who?', completion: 'Ada.' },
    { prompt: [asked], completion: [said] },
    { question: 'Who?', answer: 'Ada.' },
    { instruction: 'Who?', input: '', output: 'Ada.' },
    { instruction: 'Who?', input: ' \n', output: 'Ada.', system: '' },
    { instruction: 'Who?', output: 'Ada.' },
    { messages: [{ ...asked, role: ' User ' }, { ...said, content: [{ text: 'Ad' }, { text: 'a.' }], weight: 1 }] }, // biome-ignore format: a table
    ...['chatgpt', 'model', 'bot'].map((role) => ({ messages: [asked, { ...said, role }] })),
  ]) {
    assert.ok(isConversation(fields), JSON.stringify(fields));
    assert.deepEqual(parseConversation(fields), [asked, said], JSON.stringify(fields));
  }
  const [first] = parseConversation({ instruction: 'Who?', input: 'Ada came.', output: 'Ada.' }) as readonly Turn[];
  assert.equal(first?.content, 'Who?\n\nAda came.');
  const greeted = parseConversation({ messages: [said, asked, said] });
  assert.deepEqual(greeted, [{ ...said, isLearned: false }, asked, said], 'a greeting answers nothing');
  const told = { role: 'system', content: 'Be kind.' };
  const behind = parseConversation({ messages: [told, said, asked, said] });
  assert.deepEqual(behind, [told, { ...said, isLearned: false }, asked, said], 'also behind the system');
  const beside = { system: 'Be kind.', history: [['Who?', 'Ada.']], prompt: 'Who?', completion: 'Ada.' };
  assert.deepEqual(
    parseConversation(beside),
    [told, asked, said, asked, said],
    'the system and history fields become turns',
  );
  const whole = { messages: [told, asked, said], system: 'Be short.', history: [['Who?', 'Ada.']] };
  assert.deepEqual(parseConversation(whole), [told, asked, said, asked, said], 'the system speaks first, and once');
});

/** A record's turns, and the names that cause a warning. */
function read(record: object, ignore: string[] = []) {
  const ledger = new InputLedger({ ignore });
  const turns = parseConversation(record, ledger);
  return { turns, reported: ledger.entries.filter(({ status }) => status === 'reported').map(({ name }) => name) };
}

it('records of well-known chat datasets are read without a warning', () => {
  for (const record of [
    { instruction: 'Who?', input: '', output: 'Ada.', text: '### Instruction:\nWho?\n\n### Response:\nAda.' },
    { instruction: 'Who?', context: '', response: 'Ada.', category: 'open_qa' },
    { prompt: 'Who?', prompt_id: 'a1', messages: [asked, said], category: 'Chat' },
    { id: 'a', system_prompt: '', question: 'Who?', response: 'Ada.' },
    { Question: 'Who?', Answer: 'Ada.' },
    { messages: null, prompt: 'Who?', completion: 'Ada.', label: true },
    { messages: JSON.stringify([asked, said]), tools: '[]' },
    { messages: [asked, { ...said, tool_calls: null, function_call: { name: null, arguments: null } }] },
    { conversations: { from: ['human', 'gpt'], value: ['Who?', 'Ada.'] } },
    { conversations: ['Who?', 'Ada.'] },
    { conversation: [{ input: 'Who?', output: 'Ada.' }] },
    {
      contents: [
        { role: user, parts: [{ text: 'Who?' }] },
        { role: 'model', parts: [{ text: 'Ada.' }] },
      ],
    },
  ]) {
    assert.ok(isConversation(record), JSON.stringify(record));
    assert.deepEqual(read(record), { turns: [asked, said], reported: [] }, JSON.stringify(record));
  }
});

it('classification and question answering records are not mistaken for conversations', () => {
  for (const record of [
    { messages: 'Win a prize', label: 'spam' },
    { input: 'A fine film.', output: 'positive' },
    { prompt: 'Who?', response: 'Go away, you.', label: 'rude' },
    { question: 'Who?', context: 'Ada came.', answer: 'Ada' },
  ])
    assert.equal(isConversation(record), false, JSON.stringify(record));
});

it('the JSON of ordinary conversations is stable, because dataset digests depend on it', () => {
  const unlearned = (turn: object) => ({ ...turn, isLearned: false });
  const withTool = [{ role: 'system', content: '{"name": "find"}' }, asked, said, { role: 'tool', content: '1' }, said];
  for (const [record, turns] of [
    [
      { messages: [said, { ...asked, weight: 0 }, { ...said, weight: 0 }, { ...asked, loss: false }, said] },
      [unlearned(said), unlearned(asked), unlearned(said), asked, said],
    ],
    [
      { instruction: 'Who is Ada?', input: 'Ada', output: '', system: ' ', history: [['Who?', 'Ada.']] },
      [
        { role: 'system', content: ' ' },
        asked,
        said,
        { role: user, content: 'Who is Ada?\n\nAda' },
        { role: assistant, content: '' },
      ],
    ],
    [
      { prompt: 'Who?\nAda came.', completion: '[1]', context: 'Ada came.' },
      [
        { role: user, content: 'Who?\nAda came.' },
        { role: assistant, content: '[1]' },
      ],
    ],
    [{ tools: '[{"name": "find"}]', messages: withTool }, withTool],
  ] as const)
    assert.equal(JSON.stringify(parseConversation(record)), JSON.stringify(turns));
});

it('the context field of a chat record is appended to the prompt', () => {
  for (const [record, ...texts] of [
    [{ instruction: 'Who?', context: 'Ada came.', response: 'Ada.' }, 'Who?\n\nAda came.', 'Ada.'],
    [{ question: 'Who?', context: ['A.', 'B.'], answer: { a: 1 } }, 'Who?\n\nA.\n\nB.', '{"a":1}'],
    [{ instruction: 'Age?', input: { age: 0 }, output: 0 }, 'Age?\n\n{"age":0}', '0'],
    [{ prompt: 5, completion: false }, '5', 'false'],
  ] as const)
    assert.deepEqual(
      parseConversation(record).map(({ content }) => content),
      texts,
    );
});

it('a message flag such as weight: 0 or loss: false excludes that message from the loss', () => {
  for (const flag of [{ weight: '0' }, { loss: false }, { train: 'False' }, { training: 0 }, { masked: true }])
    assert.deepEqual(read({ messages: [asked, { ...said, ...flag }] }).turns[1], { ...said, isLearned: false });
  assert.deepEqual(
    read({
      messages: [
        { ...asked, train: true },
        { ...said, mask: 'false' },
      ],
    }),
    { turns: [asked, said], reported: ['messages.train'] },
  );
  assert.equal(parseConversation({ messages: [{ role: 'developer', content: 'Hm' }, asked, said] })[0]?.role, 'system');
});

it('answers marked as undesirable or rejected in preference data are not trained on', () => {
  assert.deepEqual(read({ messages: [asked, said], label: 'False' }), { turns: [], reported: ['undesirable'] });
  assert.deepEqual(read({ messages: [asked, said], label: 0 }).reported, ['label']);
  for (const record of [
    { prompt: 'Who?', chosen: 'Ada.' },
    { prompt: 'Who?', chosen: [asked, said] },
    { chosen: [asked, said] },
    { conversations: [asked], chosen: said },
  ])
    assert.deepEqual(read({ ...record, rejected: 'No.' }), { turns: [asked, said], reported: ['rejected'] });
});

it('tool calls in OpenAI, Anthropic, ShareGPT and other formats are parsed to the same messages', () => {
  const [id, name, values] = ['call00000', 'find', { year: 1815 }];
  const definition = { name, parameters: { type: 'object' } };
  const tools = [{ type: 'function', function: definition }];
  const call = { name, arguments: JSON.stringify(values) };
  const turns = [
    { ...asked, tools },
    { role: assistant, content: '', toolCalls: [{ id, name, arguments: values }] },
    { role: 'tool', content: '[1]', resultOf: { id, name } },
  ];
  for (const [fields, ...others] of [
    [
      { tools },
      { role: assistant, content: null, tool_calls: [{ id, type: 'function', function: call }] },
      { role: 'tool', tool_call_id: id, content: [1] },
    ],
    [{ functions: [definition] }, { role: assistant, function_call: call }, { role: 'function', name, content: '[1]' }],
    [
      { tools: JSON.stringify([definition]) },
      { from: 'function_call', value: JSON.stringify(call) },
      { from: 'observation', value: '[1]' },
    ],
    [
      { tools: [definition] },
      { role: assistant, content: [{ type: 'tool_call', value: JSON.stringify(call) }] },
      { role: 'tool', content: [{ type: 'text', value: '[1]' }] },
    ],
    [
      { tools: [{ name, input_schema: definition.parameters }] },
      { role: assistant, content: [{ type: 'tool_use', id, name, input: values }] },
      { role: user, content: [{ type: 'tool_result', tool_use_id: id, content: '[1]' }] },
    ],
  ])
    assert.deepEqual(read({ ...fields, messages: [asked, ...others] }), { turns, reported: [] });
  const filled = { role: assistant, tool_calls: [{ id: null, name, arguments: { ...values, city: null } }] };
  const source = { ledger: new InputLedger(), location: 'a:1', fileType: 'parquet' } as const;
  assert.deepEqual(conversationReader()({ messages: [asked, filled] }, source)?.[1], turns[1]);
});

it('an assistant message keeps its reasoning trace unless data.ignore lists that field', () => {
  for (const record of [
    { messages: [asked, { ...said, reasoning_content: 'Hm.', reasoning: 'Hm.' }] },
    { messages: [asked, { ...said, content: [{ type: 'thinking', thinking: 'Hm.' }, { text: 'Ada.' }] }] },
    { question: 'Who?', reasoning: 'Hm.', answer: 'Ada.' },
  ])
    assert.deepEqual(read(record), { turns: [asked, { ...said, reasoning: 'Hm.' }], reported: [] });
  assert.deepEqual(read({ messages: [asked, { ...said, thinking: 'Hm.' }] }, ['messages.thinking']), {
    turns: [asked, said],
    reported: [],
  });
});

it('a conversation needs an unmasked assistant reply to a user message to contribute to the loss', () => {
  const lists = [[asked], [said, asked], [said], [asked, { ...said, weight: 0 }]];
  for (const record of [...lists.map((messages) => ({ messages })), { instruction: 'Who?', output: null }])
    assert.equal(parseConversation(record).some(isLearned), false);
});

it('an invalid conversation is reported with the reason', () => {
  for (const [fields, message] of [
    [{ text: 'a', label: 'b' }, /with text, label, which.*data\.columns/],
    [{}, /with nothing, which/],
    [{ a: 1, b: 1, c: 1, d: 1, e: 1, f: 1 }, /with a, b, c, d, e, which/],
    [{ messages: 'Who?' }, /"Who\?" in "messages"/],
    [{ messages: 'x'.repeat(99) }, /"x{39}… in/],
    [{ messages: [asked, { role: assistant }] }, /turn 2 without text/],
    [{ messages: [{ content: 'Who?' }, said] }, /turn 1 without a role/],
    [{ prompt: 'a', completion: 'b', history: ['a'] }, /history/],
    [{ prompt: 'a', completion: ['b', 'c'] }, /in "completion"/],
    [{ messages: [{ ...asked, content: [{ text: 'Who?' }, { type: 'image' }] }] }, /type "image"/],
    [{ messages: [asked, said], images: ['a.png'] }, /in "images"/],
    [{ messages: [asked, { ...said, weight: 0.5 }] }, /0\.5 in "messages\.weight"/],
    [{ messages: [asked, { ...said, tool_calls: [{ name: 'a', arguments: '{' }] }] }, /tool_calls\.arguments/],
    [{ messages: [asked, { ...said, role: 'asistant' }] }, /"asistant".* system, developer, user, assistant/],
  ] as const)
    assert.throws(() => parseConversation(fields), { code: 'DataInvalid', message });
});

it('a chat record with only a prompt or only an answer, or with a malformed history, is rejected', () => {
  for (const name of ['prompt', 'completion', 'instruction', 'output', 'question', 'answer']) {
    assert.equal(isConversation({ [name]: 'a' }), false, name);
    assert.throws(() => parseConversation({ [name]: 'a' }), new RegExp(`with ${name}, which`));
  }
  for (const pair of ['ab', ['a', 'b', 'c'], [1, 'b'], ['a', 2]])
    assert.throws(() => parseConversation({ messages: [asked, said], history: [['a', 'b'], pair] }), /history/);
});

it('an unknown field in a chat record is reported, however deeply it is nested', () => {
  const levels = ['', 'messages.', 'messages.content.', 'messages.tool_calls.', 'messages.tool_calls.function.'];
  const values = fc.jsonValue().filter((value) => !isEmptyValue(value));
  fc.assert(
    fc.property(fc.constantFrom(...levels), fc.stringMatching(/^x[a-z]{1,8}$/), values, (level, name, value) => {
      const [record, turn, part, call, inner] = levels.map((one) => (one === level ? { [name]: value } : {}));
      const calls = [{ ...call, function: { ...inner, name: 'find' } }];
      const answer = { ...turn, role: assistant, content: [{ ...part, text: 'Ada.' }], tool_calls: calls };
      assert.deepEqual(read({ ...record, messages: [asked, answer] }).reported, [level + name]);
    }),
    { seed: 78 },
  );
});
