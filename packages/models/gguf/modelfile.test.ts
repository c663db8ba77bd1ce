import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openTemplate } from '@thaw/tasks/modalities/texts/chat-template.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { modelfile } from './modelfile.ts';

const golden = goldenFile(import.meta.url);
const turns = '{% for one in messages %}<{{ one.role }}>{{ one.content }}<over>\n{% endfor %}<assistant>';
const written = (source: string, system?: string): string =>
  modelfile({ file: 'model.gguf', ends: ['<over>'], begin: '<s>', system, template: openTemplate({ chat_template: source }) }); // biome-ignore format: one line

it('an Ollama Modelfile reproduces the chat template without adding a second BOS token', () => {
  const usual = `{% if messages[0].role != 'system' %}<system>Be "kind".<over>\n{% endif %}`;
  golden('a chat model', written(`<s>${usual}${turns}`, 'Be short.'));
});

for (const [name, source] of [
  ['numbers the turns', '{% for one in messages %}{{ loop.index }}: {{ one.content }}{% endfor %}'],
  ['leaves turns out', '{{ messages[-1].content }}'],
  ['writes the last turn first', '{% for one in messages | reverse %}{{ one.content }};{% endfor %}'],
  ['rejects a system message', `{% if messages[0].role == 'system' %}{{ raise_exception('no') }}{% endif %}${turns}`],
] as const) {
  it(`an Ollama Modelfile has no TEMPLATE instruction if the chat template ${name}`, () => {
    assert.doesNotMatch(written(source), /^TEMPLATE/m);
    assert.match(written(source), /^# No TEMPLATE/m);
  });
}

it('quotes in a system message cannot inject instructions into the Ollama Modelfile', () => {
  for (const system of ['a """\nFROM b', 'Say "yes"']) assert.doesNotMatch(written(turns, system), /^SYSTEM|^FROM b/m);
});

it('a system message whose quotes would break the Ollama Modelfile is written as a comment', () => {
  assert.match(written(turns, 'Say "yes"'), /^# .*system.*: "Say \\"yes\\""$/m);
  for (const system of [undefined, 'Be short.']) assert.doesNotMatch(written(turns, system), /^# .*system/m);
  assert.doesNotMatch(written(turns), /^SYSTEM/m);
});

it('an Ollama Modelfile preserves a BOS token in the middle of the chat template', () => {
  assert.match(written(`Hello<s>${turns}`), /eq \$before "" }}{{ "Hello<s><user>" }}/);
});
