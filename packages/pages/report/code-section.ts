// The frame of the model card's section with example programs, which image and video models share.

import type { Format } from '@thaw/graph/export-formats.ts';

export const codeHeading = '## Use in other frameworks';

export interface CardFormats {
  /** The formats that were exported. */
  readonly written: readonly Format[];
  /** The export formats that support this model. */
  readonly possible: readonly Format[];
  /** The activation that turns logits into probabilities. */
  readonly ending: 'softmax' | 'sigmoid';
}

interface Example {
  readonly title: string;
  /** The export that the program loads. */
  readonly format: Format;
  readonly language: 'python' | 'js';
  readonly code: string;
}

/** Returns nothing if the format does not support the model. A format that was not exported gets its export command. */
export function exampleLines({ title, format, language, code }: Example, { written, possible }: CardFormats): string[] {
  if (!possible.includes(format)) return [];
  return [`${title}${written.includes(format) ? '' : exportHint(format)}:`, '', ...fenced(language, code)];
}

export function fenced(language: Example['language'], code: string): string[] {
  return [`\`\`\`${language}`, code, '```', ''];
}

export function exportHint(format: Format): string {
  return `, after \`thaw model export THIS-FOLDER --format ${format}\``;
}
