// Auto-escaping templates for HTML and SVG. Every value that is not Markup is escaped, in both text and quoted
// attributes. Markup comes only from the template tag, or from trusted() for Thaw's own constant text.

import { escaped } from '@thaw/common/text/escaped.ts';

export class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type Insert = Markup | string | number | null | readonly Insert[];

/**
 * Template tag for HTML, as in markup`<td>${name}</td>`. Attributes must be quoted with ". Null and empty lists insert
 * nothing.
 */
export function markup(parts: TemplateStringsArray, ...inserts: readonly Insert[]): Markup {
  return new Markup(parts.map((part, i) => (i === 0 ? part : inserted(inserts[i - 1] ?? null) + part)).join(''));
}

/** Takes text as HTML without escaping it. Never use it for anything that comes from a job, a file or a name. */
export function trusted(text: string): Markup {
  return new Markup(text);
}

function inserted(insert: Insert): string {
  if (insert === null) return '';
  if (insert instanceof Markup) return insert.text;
  if (typeof insert === 'string' || typeof insert === 'number') return escaped(String(insert));
  return insert.map(inserted).join('');
}
