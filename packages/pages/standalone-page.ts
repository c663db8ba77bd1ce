// Renders a self-contained HTML page. Its Content-Security-Policy blocks all network requests by default and allows
// only the page's own script, by hash.

import { contentPolicy } from './content-policy.ts';
import { type Insert, markup, trusted } from './markup.ts';
import { pageStyle } from './page-style.ts';

export interface StandalonePage {
  readonly title: string;
  readonly body: Insert;
  /** Page-specific CSS, appended to the shared CSS. */
  readonly style?: string;
  /** Text of the page's script; absent if it needs none. */
  readonly script?: string;
  /** Additional policy directives, such as "connect-src 'self'". */
  readonly more?: readonly string[];
}

export function standalonePage({
  title,
  body,
  style: extraStyle = '',
  script = '',
  more = [],
}: StandalonePage): string {
  const style = pageStyle + extraStyle;
  const page = markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${contentPolicy({ style, script, more })}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="generator" content="Thaw">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>${trusted(style)}</style>
</head>
<body>
${body}
${script === '' ? null : markup`<script>${trusted(script)}</script>`}
</body>
</html>
`;
  return page.text;
}
