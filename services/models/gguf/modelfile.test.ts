import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openTemplate } from '@thaw/common/modalities/texts/chat-template.ts';
import { modelfile } from './modelfile.ts';

const turns = '{% for one in messages %}<{{ one.role }}>{{ one.content }}<over>\n{% endfor %}<assistant>';
const written = (source: string, system?: string): string =>
  modelfile({ file: 'model.gguf', ends: ['<over>'], begin: '<s>', system, template: openTemplate({ chat_template: source }) }); // biome-ignore format: one line

it('has the turn delimiters and default system message of the chat template, without a second BOS', () => {
  const usual = `{% if messages[0].role != 'system' %}<system>Be "kind".<over>\n{% endif %}`;
  assert.equal(
    written(`<s>${usual}${turns}`, 'Be short.'),
    String.raw`FROM ./model.gguf
TEMPLATE """{{- $before := "" }}
{{- range .Messages }}
{{- if eq .Role "assistant" }}{{ "<over>\n<assistant>" }}
{{- else if and (eq $before "") (eq .Role "system") }}{{ "<system>" }}
{{- else if eq $before "" }}{{ "<system>Be \"kind\".<over>\n<user>" }}
{{- else if eq $before "system" }}{{ "<over>\n<user>" }}
{{- else }}{{ "<over>\n<user>" }}
{{- end }}{{ .Content }}{{ $before = .Role }}
{{- end }}{{ "<over>\n<assistant>" }}"""
SYSTEM """Be short."""
PARAMETER stop "<over>"
# Thaw has no penalty for repeated tokens.
PARAMETER repeat_penalty 1
`,
  );
});

for (const [name, source] of [
  ['numbers the turns', '{% for one in messages %}{{ loop.index }}: {{ one.content }}{% endfor %}'],
  ['leaves turns out', '{{ messages[-1].content }}'],
  ['writes the last turn first', '{% for one in messages | reverse %}{{ one.content }};{% endfor %}'],
  ['refuses a system', `{% if messages[0].role == 'system' %}{{ raise_exception('no') }}{% endif %}${turns}`],
] as const) {
  it(`omits TEMPLATE with a comment if the chat template ${name}`, () => {
    assert.doesNotMatch(written(source), /^TEMPLATE/m);
    assert.match(written(source), /^# .* has no TEMPLATE here/m);
  });
}

it('a system message cannot break out of its quotes', () => {
  for (const system of ['a """\nFROM b', 'Say "yes"']) assert.doesNotMatch(written(turns, system), /^SYSTEM|^FROM b/m);
});

it('an unquotable system message becomes a comment, and an absent one is omitted', () => {
  assert.match(written(turns, 'Say "yes"'), /^# Ask with this system message: "Say \\"yes\\""$/m);
  for (const system of [undefined, 'Be short.']) assert.doesNotMatch(written(turns, system), /Ask with/);
  assert.doesNotMatch(written(turns), /^SYSTEM/m);
});

it('keeps the whole prefix of a template that does not start with BOS', () => {
  assert.match(written(`Hello<s>${turns}`), /eq \$before "" }}{{ "Hello<s><user>" }}/);
});
