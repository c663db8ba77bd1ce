// Keeps nonstandard terms out of the product's identifiers. The glossary is in CONTRIBUTING.md.

import { SyntaxKind } from 'typescript/unstable/ast';
import { lineOfNode, type Source, visit } from './parse-sources.ts';

/** Each pattern is matched against an identifier's words, in lowercase and separated by spaces. */
const terms: readonly (readonly [nonstandard: RegExp, standard: string])[] = [
  [/\bask(?:s|ed|ing)?\b/, 'request'],
  [/\bheld\b(?! (?:out|back))/, 'stored, cached or current'],
  [/\bfigures?\b/, 'metric or chart'],
  [/\bhand(?:ed)? over\b/, 'transfer'],
  [/(?<!\bin )\bplace[sd]?\b/, 'position, index or location'],
  [/\bstretch(?:es)?\b/, 'time range'],
  [/\bpictures?\b/, 'image or frame'],
  [/\b(?:heard|said|tell)\b/, 'received, output or a callback such as onProgress'],
  [/\blooks?\b(?! (?:up|like|unlabeled))/, 'file stamp'],
  [/\b(?:alike|lookalikes?)\b/, 'near-duplicate'],
  [/\boutlines?\b/, 'instance mask'],
  [/\bproved\b/, 'verified'],
  [/\bold (?:task|graph)\b/, 'previous'],
  [/\b(?:reign|dealt|sure)\b/, 'the standard term'],
];

const answers = [/\banswer(?:s|ed)?\b/, 'output, prediction or reply'] as const;
/** Files about question answering and chat, where an answer is an answer. */
const aboutAnswers = /question|answer|chat|conversation|texts\/|text-generation|export-check|labels\/|countries/;

/**
 * Names in released output and stored files, with the files that read or write them. All other code uses the
 * standard term.
 */
const releasedNames: Readonly<Record<string, RegExp>> = {};

function wordsOf(identifier: string): string {
  return identifier
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .replaceAll('_', ' ')
    .toLowerCase();
}

export function nonstandardIdentifiers(sources: readonly Source[]): string[] {
  const found: string[] = [];
  for (const source of sources) {
    const { name } = source;
    if (!/^(?:services|grafana)\//.test(name) || /\.test\.ts$|\/testing\//.test(name)) continue;
    const applying = aboutAnswers.test(name) ? terms : [...terms, answers];
    const seen = new Set<string>();
    visit(source.tree, (node) => {
      if (node.kind !== SyntaxKind.Identifier || !('text' in node)) return;
      const identifier = String(node.text);
      if (seen.has(identifier)) return;
      seen.add(identifier);
      const words = wordsOf(identifier);
      const [, standard] = applying.find(([nonstandard]) => nonstandard.test(words)) ?? [];
      if (standard && !releasedNames[identifier]?.test(name))
        found.push(`${lineOfNode(source, node)}: ${identifier}; write ${standard}`);
    });
  }
  return found;
}
