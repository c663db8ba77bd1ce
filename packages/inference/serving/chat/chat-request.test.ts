import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseChatRequest } from './chat-request.ts';

const messages = [{ role: 'user', content: 'Who?' }];

test('the chat request parser accepts no-op values that OpenAI clients send, such as n: 1 or empty tools', () => {
  const idle = { model: 'any', n: 1, tools: [], presence_penalty: 0, response_format: { type: 'text' }, seed: null };
  const parts = ['Be ', 'kind.'].map((text) => ({ type: 'text', text }));
  const answered = { role: 'assistant', content: 'Ada.', refusal: null, tool_calls: [] };
  const all = [{ role: 'developer', content: parts }, ...messages, answered];
  const { turns, ...options } = parseChatRequest({ ...idle, messages: all, stop: '.', max_tokens: 9 });
  assert.deepEqual(turns, [
    { role: 'system', content: 'Be kind.' },
    ...messages,
    { role: 'assistant', content: 'Ada.' },
  ]);
  assert.deepEqual([options.stops, options.tokens, options.seed, options.isStreamed], [['.'], 9, undefined, false]);
  assert.equal(parseChatRequest({ messages, max_tokens: 9, max_completion_tokens: 3 }).tokens, 3);
  assert.equal(parseChatRequest({ messages, seed: -(2 ** 62) }).seed, -(2 ** 62));
});

test('the chat request parser names the unsupported or invalid field when rejecting a request', () => {
  const saying = (message: object) => ({ messages: [message] });
  for (const [fields, field, mistake] of [
    [{ n: 2 }, 'n', 'unsupported_parameter'],
    [{ tools: [{ type: 'function' }], tool_choice: 'required' }, 'tool_choice', 'unsupported_parameter'],
    [{ function_call: { name: 'clock' } }, 'function_call', 'unsupported_parameter'],
    [{ response_format: { type: 'json_object' } }, 'response_format', 'unsupported_parameter'],
    [{ top_k: 5 }, 'top_k', 'unsupported_parameter'],
    [saying({ role: 'tool', content: '1' }), 'messages[0].role', 'unsupported_parameter'],
    [saying({ role: 'assistant', tool_calls: [{}] }), 'messages[0].tool_calls', 'unsupported_parameter'],
    [
      saying({ role: 'user', content: [{ type: 'image_url' }] }),
      'messages[0].content[0].type',
      'unsupported_parameter',
    ],
    [saying({ role: 'user' }), 'messages[0].content', 'invalid_value'],
    [{ messages: [] }, 'messages', 'invalid_value'],
    [{ max_tokens: 0 }, 'max_tokens', 'invalid_value'],
    [{ stop: [1] }, 'stop', 'invalid_value'],
  ] as const)
    assert.throws(() => parseChatRequest({ messages, ...fields }), { code: 'DataInvalid', field, mistake });
  assert.throws(
    () => parseChatRequest({ messages, n: 2 }),
    /n: found 2, which Thaw does not support; expected 1 or no such/,
  );
  assert.throws(() => parseChatRequest([]), /found \[\]; expected JSON: /);
});

test('the chat request parser fills in defaults for omitted options', () => {
  const sent = {
    temperature: 0,
    top_p: 0.5,
    seed: 7,
    stop: ['', 'x'],
    stream: true,
    stream_options: { include_usage: true },
  };
  assert.deepEqual(parseChatRequest({ messages, ...sent }), {
    turns: messages,
    tokens: 4096,
    temperature: 0,
    topP: 0.5,
    seed: 7,
    stops: ['x'],
    isStreamed: true,
    streamsUsage: true,
  });
  assert.deepEqual(parseChatRequest({ messages, stream_options: { include_usage: null } }), {
    turns: messages,
    tokens: 4096,
    temperature: 0.8,
    topP: 0.95,
    seed: undefined,
    stops: [],
    isStreamed: false,
    streamsUsage: false,
  });
});

test('the chat request parser ignores OpenAI fields without effect, such as user and metadata', () => {
  const idle = {
    user: 'ann',
    metadata: { a: 'b' },
    store: true,
    service_tier: 'auto',
    safety_identifier: 'a',
    parallel_tool_calls: true,
    prompt_cache_key: 'a',
    prompt_cache_retention: '24h',
    modalities: ['text'],
    functions: [],
    logprobs: false,
    top_logprobs: 0,
    logit_bias: {},
    frequency_penalty: 0,
  };
  for (const choice of ['none', 'auto']) {
    const sent = { messages, ...idle, tool_choice: choice, function_call: choice };
    assert.deepEqual(parseChatRequest(sent), parseChatRequest({ messages }));
  }
});

test('each chat option is accepted up to its limit and rejected beyond it', () => {
  for (const [field, last, beyond] of [
    ['temperature', 0, -0.1],
    ['temperature', 100, 100.1],
    ['top_p', 0, -0.1],
    ['top_p', 1, 1.1],
    ['max_tokens', 1, 1.5],
    ['max_completion_tokens', 1, 0],
    ['seed', 1, 1.5],
    ['stop', 'x'.repeat(256), 'x'.repeat(257)],
    ['stop', Array(16).fill('x'), Array(17).fill('x')],
  ] as const) {
    assert.doesNotThrow(() => parseChatRequest({ messages, [field]: last }));
    assert.throws(() => parseChatRequest({ messages, [field]: beyond }), { field, mistake: 'invalid_value' });
  }
});

test('a validation error quotes up to 60 characters of the invalid value', () => {
  const saying = (message: object) => ({ messages: [...messages, { role: 'user', content: '', ...message }] });
  for (const [sent, message] of [
    [null, /^found null; expected JSON: /],
    ['x'.repeat(58), /^found "x{58}"; expected JSON: /],
    ['x'.repeat(59), /^found "x{59}…; expected JSON: /],
    [{ messages, seed: 0.5 }, 'seed: expected an integer'],
    [
      saying({ role: undefined }),
      'messages[1].role: found nothing; expected one of system, developer, user, assistant',
    ],
    [saying({ content: [{ type: 'text', text: 7 }] }), 'messages[1].content[0].text: found 7; expected a string'],
    [saying({ function_call: {} }), /^messages\[1\]\.function_call: found \{\}, which Thaw does not support/],
    [saying({ audio: {} }), /^messages\[1\]\.audio: found \{\}, which Thaw does not support/],
  ] as const) {
    assert.throws(() => parseChatRequest(sent), { code: 'DataInvalid', message });
  }
});

test('the chat request parser ignores tool definitions if tool_choice is "auto", "none" or unset', () => {
  const tools = [{ type: 'function', function: { name: 'clock' } }];
  const defaults = { reasoning_effort: 'none', verbosity: 'medium', prompt_cache_options: { ttl: '30m' } };
  for (const fields of [{ tools }, { tools, tool_choice: 'auto' }, { tools, tool_choice: 'none' }, defaults])
    assert.deepEqual(parseChatRequest({ messages, ...fields }), parseChatRequest({ messages }));
});
