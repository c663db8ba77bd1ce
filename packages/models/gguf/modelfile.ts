// Writes the Modelfile that imports a GGUF file into Ollama. Ollama uses Go templates instead of Jinja, so the template
// is rebuilt from the delimiters that the model's chat template renders between turns.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { ChatTemplate } from '@thaw/tasks/modalities/texts/chat-template.ts';

export interface ModelfileFacts {
  /** Name of the GGUF file, in the same folder as the Modelfile. */
  readonly file: string;
  /** Stop tokens. */
  readonly ends: readonly string[];
  /** Chat template, for chat models. */
  readonly template?: ChatTemplate | undefined;
  /** BOS token that Ollama prepends automatically; empty if there is none. */
  readonly begin: string;
  readonly system?: string | undefined;
}

export function modelfile({ file, ends, template, begin, system }: ModelfileFacts): string {
  const written = template ? goTemplate(template, begin) : '{{ .Prompt }}';
  const noTemplateNote = [
    '# No TEMPLATE: the chat template cannot be expressed as fixed delimiters between turns.',
    '# Ollama selects its own template. Check it with `ollama show --template`.',
  ];
  // A Modelfile string cannot contain three quotes in a row or end with a quote.
  const isQuotable = system !== undefined && !`${system}""`.includes('"""');
  return [
    `FROM ./${file}`,
    ...(written === null ? noTemplateNote : [`TEMPLATE """${written}"""`]),
    ...(isQuotable ? [`SYSTEM """${system}"""`] : []),
    ...(system !== undefined && !isQuotable ? [`# Use this system message: ${JSON.stringify(system)}`] : []),
    ...ends.map((end) => `PARAMETER stop "${end}"`),
    '# Thaw applies no repetition penalty.',
    'PARAMETER repeat_penalty 1',
    '',
  ].join('\n');
}

/** Placeholder content for a turn, marked with a private-use character that no template contains. */
const placeholder = (index: number): string => `\u{e000}${index}\u{e000}`;

/** Returns the delimiters around turns with these roles, or null if the template rejects or reorders the turns. */
function delimitersOf(template: ChatTemplate, roles: readonly string[]): string[] | null {
  try {
    const turns = roles.map((role, index) => ({ role, content: placeholder(index) }));
    const parts = template(turns, true).split('\u{e000}');
    const indices = parts.filter((_, i) => i % 2 === 1);
    return indices.join() === [...roles.keys()].join() ? parts.filter((_, i) => i % 2 === 0) : null;
  } catch (thrown) {
    if (thrown instanceof BadSample) return null;
    throw thrown;
  }
}

/** Builds the Go template. Returns null if fixed delimiters cannot reproduce the model's chat template. */
function goTemplate(template: ChatTemplate, begin: string): string | null {
  const turns = ['user', 'assistant', 'user'];
  const [first = '', beforeReply = '', afterReply = '', generationPrompt = ''] = delimitersOf(template, turns) ?? [];
  const [system = '', afterSystem = ''] = delimitersOf(template, ['system', 'user']) ?? [];
  const fixed: readonly [roles: string[], words: string[]][] = [
    [['user'], [first, generationPrompt]],
    [[...turns, 'assistant', 'user'], [first, beforeReply, afterReply, beforeReply, afterReply, generationPrompt]],
    [['system', ...turns], [system, afterSystem, beforeReply, afterReply, generationPrompt]],
  ]; // biome-ignore format: a table
  if (fixed.some(([roles, delimiters]) => JSON.stringify(delimitersOf(template, roles)) !== JSON.stringify(delimiters)))
    return null;
  // Go accepts JSON string literals. Quoted this way, a delimiter cannot start an action or end the Modelfile string.
  const goLiteral = (delimiters: string): string => `{{ ${JSON.stringify(delimiters)} }}`;
  const opening = (delimiters: string): string =>
    goLiteral(delimiters.startsWith(begin) ? delimiters.slice(begin.length) : delimiters);
  return [
    '{{- $before := "" }}',
    '{{- range .Messages }}',
    `{{- if eq .Role "assistant" }}${goLiteral(beforeReply)}`,
    `{{- else if and (eq $before "") (eq .Role "system") }}${opening(system)}`,
    `{{- else if eq $before "" }}${opening(first)}`,
    `{{- else if eq $before "system" }}${goLiteral(afterSystem)}`,
    `{{- else }}${goLiteral(afterReply)}`,
    '{{- end }}{{ .Content }}{{ $before = .Role }}',
    `{{- end }}${goLiteral(generationPrompt)}`,
  ].join('\n');
}
