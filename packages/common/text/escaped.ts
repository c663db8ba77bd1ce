// Escapes text for HTML, SVG and XML, between tags and inside quoted attributes alike.

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/**
 * Characters that are replaced: control characters and lone surrogates, which are invalid in documents, and
 * bidirectional controls, which can disguise a name.
 */
const unsafeCharacters = /(?![\t\n\r])[\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069\ufffe\uffff]/gu;

export function escaped(text: string): string {
  return text.replace(unsafeCharacters, '\ufffd').replace(/[&<>"']/g, (character) => entities[character] as string);
}
