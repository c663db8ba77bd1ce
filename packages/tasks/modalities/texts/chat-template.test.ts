import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Template } from '@huggingface/jinja';
import { chatPromptTokens } from './chat-prompt.ts';
import { openTemplate, portableTemplate } from './chat-template.ts';
import { encodeConversation } from './encode-conversation.ts';

const tools = { name: 'tool_use', template: 'tools' };
const turns = [
  { role: 'user', content: 'Who?' },
  { role: 'assistant', content: 'Ada.' },
];
const speakerOf = (source: string) => ({
  template: openTemplate({ chat_template: source }),
  encodePart: () => [],
  end: 0,
});

test('among several chat templates, the template named default is used', () => {
  assert.equal(openTemplate({ chat_template: [tools, { name: 'default', template: 'plain' }] })([], true), 'plain');
  for (const config of [{}, { chat_template: [tools] }]) {
    assert.throws(() => openTemplate(config), { code: 'NotSupported', message: /without a chat template/ });
    assert.equal(portableTemplate(config), null);
  }
});

test('an exported chat template renders a fixed date instead of the current date', () => {
  assert.equal(portableTemplate({ chat_template: '{{ messages }}' }), '{{ messages }}');
  for (const source of ['{{ date_string }}', '{% set today = date_string %}{{ today }}', '{{ strftime_now("%Y") }}']) {
    assert.equal(new Template(portableTemplate({ chat_template: source }) ?? '').render({}), '26 Jul 2024');
  }
});

test('a prompt that the template rejects is reported with its roles and the reason', () => {
  const asking = { ...speakerOf("{{ raise_exception('Roles must alternate') }}"), contextLength: 9, tokens: 1 };
  assert.throws(() => chatPromptTokens(turns, asking), {
    code: 'DataInvalid',
    message: / user, assistant, .*template.*: Roles must alternate$/,
  });
});

test('a chat template is rejected if its generation prompt differs from the start of an assistant turn', () => {
  const speaker = speakerOf('{% if add_generation_prompt %}asked{% else %}said{% endif %}');
  assert.throws(() => encodeConversation(turns, speaker), /generation prompt/);
});

test('the chat template receives BOS and EOS tokens that are defined as strings or as objects', () => {
  const written = (signs: object) =>
    openTemplate({ chat_template: '{{ bos_token }}x{{ eos_token }}', ...signs })([], false);
  assert.equal(written({ bos_token: '<s>', eos_token: { content: '</s>' } }), '<s>x</s>');
  assert.equal(written({ bos_token: null, eos_token: { id: 2 } }), 'x');
});
