// Keeps nonstandard terms out of user-facing text. Only words without a correct sense in this project are listed; the
// full glossary is in CONTRIBUTING.md.

import { SyntaxKind } from 'typescript/unstable/ast';
import { lineOfNode, type Source, visit } from './parse-sources.ts';
import type { TextFile } from './text-files.ts';

const terms: readonly (readonly [nonstandard: RegExp, standard: string])[] = [
  [/\bpictures?\b/i, 'image or frame'],
  [/(?<!(?:image|video) )\bprocessors?\b/i, 'CPU'],
  [/(?<!(?:model|dataset) )\bcards?\b/i, 'GPU'],
  [/\bfigures?\b/i, 'metric'],
  [/\b(?:same|other) bits\b/i, 'bitwise identical'],
  [/\blook-alikes?\b/i, 'near-duplicate'],
  [/\b(?:go|goes|going|went) on\b/i, 'resume or continue'],
  [/\b(?:pretrained|frozen) networks?\b/i, 'model or backbone'],
  [/\bthe way back\b/i, 'backward pass'],
  [/\banew\b/i, 'again'],
  [/\bmend(?:s|ed)?\b/i, 'fix'],
];

/** Code spans, HTML tags, CSS rules, paths and qualified names, which may contain released names. */
const notProse = /`[^`]*`|<[^<>]*(?:>|$)|^.*\{.*:.*\}|\S*\w[/._]\w\S*/gm;

const stringKinds = new Set([
  SyntaxKind.StringLiteral,
  SyntaxKind.NoSubstitutionTemplateLiteral,
  SyntaxKind.TemplateHead,
  SyntaxKind.TemplateMiddle,
  SyntaxKind.TemplateTail,
]);

function findings(text: string): string[] {
  const prose = text.replace(notProse, '');
  return terms.flatMap(([nonstandard, standard]) => {
    const [found] = nonstandard.exec(prose) ?? [];
    return found ? [`"${found}"; write ${standard}`] : [];
  });
}

/** Strings in these files are data: a cache key, and folder and column names found in users' datasets. */
const dataFiles = /\/(?:images\/images|pair-files|column-names)\.ts$/;

/** Example generators are excluded because their strings are training data. */
const isProduct = (name: string): boolean =>
  /^(?:services|grafana)\//.test(name) && !/\.test\.ts$|\/(?:testing|examples)\//.test(name) && !dataFiles.test(name);

/** Checks the product's strings. A string without a space is a key, not prose. */
export function nonstandardMessages(sources: readonly Source[]): string[] {
  const found: string[] = [];
  for (const source of sources.filter(({ name }) => isProduct(name))) {
    visit(source.tree, (node) => {
      const text = stringKinds.has(node.kind) && 'text' in node ? String(node.text) : '';
      if (text.includes(' ')) found.push(...findings(text).map((finding) => `${lineOfNode(source, node)}: ${finding}`));
    });
  }
  return found;
}

/** Checks Markdown pages and example job files. */
export function nonstandardDocs(files: readonly TextFile[]): string[] {
  return files
    .filter(({ name }) => /\.md$|^examples\/.*\.yaml$/.test(name) && !name.includes('/testdata/'))
    .flatMap(({ name, text }) =>
      text.split('\n').flatMap((line, i) => findings(line).map((finding) => `${name}:${i + 1}: ${finding}`)),
    );
}
