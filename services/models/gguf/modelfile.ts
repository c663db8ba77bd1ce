// The Modelfile by which Ollama takes a GGUF file. Ollama's templates are Go's, not Jinja, so one is made of what the
// model's own template writes between the turns.

import { BadSample } from '@thaw/common/modalities/bad-sample.ts';
import type { ChatTemplate } from '@thaw/common/modalities/texts/chat-template.ts';

export interface ModelfileFacts {
  /** Name of the GGUF file, which lies beside the Modelfile. */
  readonly file: string;
  /** Names of the tokens that end an answer. */
  readonly ends: readonly string[];
  /** The template of a model that has learned conversations. */
  readonly template?: ChatTemplate | undefined;
  /** The token that Ollama puts before every text by itself; empty where there is none. */
  readonly begin: string;
  readonly system?: string | undefined;
}

export function modelfile({ file, ends, template, begin, system }: ModelfileFacts): string {
  const written = template ? goTemplate(template, begin) : '{{ .Prompt }}';
  const lacking = [
    '# The chat template does more than put fixed words between the turns, so that it has no TEMPLATE here.',
    '# Ollama takes one of its own: `ollama show --template` shows whether that is the right one.',
  ];
  // A Modelfile has no way of writing three quotes within a text, or one at its end.
  const isQuotable = system !== undefined && !`${system}""`.includes('"""');
  return [
    `FROM ./${file}`,
    ...(written === null ? lacking : [`TEMPLATE """${written}"""`]),
    ...(isQuotable ? [`SYSTEM """${system}"""`] : []),
    ...(system !== undefined && !isQuotable ? [`# Ask with this system message: ${JSON.stringify(system)}`] : []),
    ...ends.map((end) => `PARAMETER stop "${end}"`),
    '# Thaw has no penalty for repeated tokens.',
    'PARAMETER repeat_penalty 1',
    '',
  ].join('\n');
}

/** Words of a turn that no template has itself. */
const said = (place: number): string => `\u{e000}${place}\u{e000}`;

/** What a template writes around the words of these speakers; null where it refuses them, or moves them. */
function around(template: ChatTemplate, roles: readonly string[]): string[] | null {
  try {
    const turns = roles.map((role, place) => ({ role, content: said(place) }));
    const parts = template(turns, true).split('\u{e000}');
    const places = parts.filter((_, i) => i % 2 === 1);
    return places.join() === [...roles.keys()].join() ? parts.filter((_, i) => i % 2 === 0) : null;
  } catch (thrown) {
    if (thrown instanceof BadSample) return null;
    throw thrown;
  }
}

/** The template in Go's language; null where fixed words between the turns would not write what the model's own does. */
function goTemplate(template: ChatTemplate, begin: string): string | null {
  const turns = ['user', 'assistant', 'user'];
  const [first = '', answer = '', later = '', asking = ''] = around(template, turns) ?? [];
  const [system = '', afterSystem = ''] = around(template, ['system', 'user']) ?? [];
  const fixed: readonly [roles: string[], words: string[]][] = [
    [['user'], [first, asking]],
    [[...turns, 'assistant', 'user'], [first, answer, later, answer, later, asking]],
    [['system', ...turns], [system, afterSystem, answer, later, asking]],
  ]; // biome-ignore format: a table
  if (fixed.some(([roles, words]) => JSON.stringify(around(template, roles)) !== JSON.stringify(words))) return null;
  // Go reads JSON's strings, in which no words of the template count as an action, or end the Modelfile's quotes.
  const put = (words: string): string => `{{ ${JSON.stringify(words)} }}`;
  const opening = (words: string): string => put(words.startsWith(begin) ? words.slice(begin.length) : words);
  return [
    '{{- $before := "" }}',
    '{{- range .Messages }}',
    `{{- if eq .Role "assistant" }}${put(answer)}`,
    `{{- else if and (eq $before "") (eq .Role "system") }}${opening(system)}`,
    `{{- else if eq $before "" }}${opening(first)}`,
    `{{- else if eq $before "system" }}${put(afterSystem)}`,
    `{{- else }}${put(later)}`,
    '{{- end }}{{ .Content }}{{ $before = .Role }}',
    `{{- end }}${put(asking)}`,
  ].join('\n');
}
