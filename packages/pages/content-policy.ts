// The Content-Security-Policy of a page: it forbids everything that is not named, and allows only those styles and
// scripts that Thaw wrote itself, by their digests.

import { createHash } from 'node:crypto';

export interface PageParts {
  readonly style: string;
  readonly script: string;
  /** Further rules, such as "connect-src 'self'". */
  readonly more?: readonly string[];
}

export function contentPolicy({ style, script, more = [] }: PageParts): string {
  return [
    "default-src 'none'",
    'img-src data:',
    `style-src '${digestSource(style)}'`,
    `script-src '${digestSource(script)}'`,
    "base-uri 'none'",
    "form-action 'none'",
    ...more,
  ].join('; ');
}

function digestSource(text: string): string {
  return `sha256-${createHash('sha256').update(text).digest('base64')}`;
}
