// Size limits for files, functions and parameter lists.

import type { Node, NodeArray } from 'typescript/unstable/ast';
import { lineOfNode, linesOf, type Source, visit } from './parse-sources.ts';

const fileLinesMax = 500;
const functionLinesMax = 70;
/** Nested functions do not count toward their parent's limit, but the total has this limit. */
const holderLinesMax = 150;
const parametersMax = 4;

export function longFiles(sources: readonly Source[]): string[] {
  return sources.flatMap(({ name, text }) => {
    const lines = text.trimEnd().split('\n').length;
    return lines > fileLinesMax ? [`${name}: ${lines} lines, at most ${fileLinesMax}`] : [];
  });
}

export function longFunctions(sources: readonly Source[]): string[] {
  return sources.flatMap((source) =>
    functionsOf(source).flatMap((node) => {
      const all = linesOf(source, node);
      const own = all - nestedLines(source, node);
      const location = lineOfNode(source, node);
      if (own > functionLinesMax) return [`${location}: ${own} lines, at most ${functionLinesMax}`];
      return all > holderLinesMax
        ? [`${location}: ${all} lines including nested functions, at most ${holderLinesMax}`]
        : [];
    }),
  );
}

export function wideFunctions(sources: readonly Source[]): string[] {
  return sources.flatMap((source) =>
    functionsOf(source).flatMap((node) => {
      const count = node.parameters.length;
      return count > parametersMax
        ? [`${lineOfNode(source, node)}: ${count} parameters, at most ${parametersMax}`]
        : [];
    }),
  );
}

/** Counts the lines of nested functions, except their first lines. */
function nestedLines(source: Source, node: Node): number {
  let lines = 0;
  node.forEachChild((child) => {
    lines += isFunction(child) ? linesOf(source, child) - 1 : nestedLines(source, child);
  });
  return lines;
}

type FunctionNode = Node & { readonly parameters: NodeArray<Node>; readonly body: Node };

/** Everything with parameters and a body. */
function functionsOf({ tree }: Source): FunctionNode[] {
  const found: FunctionNode[] = [];
  visit(tree, (node) => {
    if (isFunction(node)) found.push(node);
  });
  return found;
}

function isFunction(node: Node): node is FunctionNode {
  return 'parameters' in node && node.parameters !== undefined && 'body' in node && node.body !== undefined;
}
