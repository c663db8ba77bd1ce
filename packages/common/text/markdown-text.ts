// Escapes arbitrary strings so that Markdown renders them literally.

/** Characters that start emphasis, code, links, HTML, entities, math or strikethrough, or end a table cell. */
const marks = /[\\`*_[\]<>|~&$]/g;
const blanks = /[\p{Cc}\p{Zl}\p{Zp}\s]+/gu;
/** Bidirectional control characters. */
const bidiControls = /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;

/** Escapes a string as one line of Markdown. */
export function markdownText(text: string): string {
  return oneLine(text).replace(marks, '\\$&');
}

/** Formats a string as inline code that is safe in a table. */
export function markdownCode(text: string): string {
  const line = oneLine(text);
  return line.includes('`') ? markdownText(text) : `\`${line.replaceAll('|', '\\|')}\``;
}

function oneLine(text: string): string {
  return text.replace(bidiControls, '').replace(blanks, ' ').trim();
}
