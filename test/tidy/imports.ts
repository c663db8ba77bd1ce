// Collects a source's references: imports, re-exports, and string literals that name a sibling file (used to start
// threads and child processes).

import path from 'node:path';
import {
  isCallExpression,
  isExportDeclaration,
  isImportDeclaration,
  isStringLiteral,
  type Node,
  SyntaxKind,
} from 'typescript/unstable/ast';
import { folderOf } from './packages.ts';
import { type Source, visit } from './parse-sources.ts';

export interface Reference {
  readonly specifier: string;
  readonly node: Node;
  /** Vanishes when the types are stripped. */
  readonly isType: boolean;
}

export function importsOf({ tree }: Source): Reference[] {
  const found: Reference[] = [];
  visit(tree, (node) => {
    if (isImportDeclaration(node) && isStringLiteral(node.moduleSpecifier)) {
      const isType = node.importClause?.phaseModifier === SyntaxKind.TypeKeyword;
      found.push({ specifier: node.moduleSpecifier.text, node, isType });
    } else if (isExportDeclaration(node) && node.moduleSpecifier && isStringLiteral(node.moduleSpecifier)) {
      found.push({ specifier: node.moduleSpecifier.text, node, isType: node.isTypeOnly });
    } else if (isCallExpression(node) && node.expression.kind === SyntaxKind.ImportKeyword) {
      const [specifier] = node.arguments;
      if (specifier && isStringLiteral(specifier)) found.push({ specifier: specifier.text, node, isType: false });
    }
  });
  return found;
}

/** Names of the repository's files that a source refers to, types included. */
export function referencedFiles(source: Source): string[] {
  const names = importsOf(source).map(({ specifier }) => specifier);
  visit(source.tree, (node) => {
    if (isStringLiteral(node) && node.text.endsWith('.ts')) names.push(node.text);
  });
  return names.flatMap((specifier) => resolved(source.name, specifier) ?? []);
}

/** Null for packages from npm and for Node's own modules. */
export function resolved(from: string, specifier: string): string | null {
  if (specifier.startsWith('.')) return path.posix.join(path.posix.dirname(from), specifier);
  if (!specifier.startsWith('@thaw/')) return null;
  return specifier.replace(/^@thaw\/([^/]+)/, (_, name) => folderOf(name));
}
