// Checks for undefined aliases and duplicate keys in linear time. The YAML library's own checks are quadratic, so even
// a small file could stall the parser.

import { type Document, isAlias, isMap, isNode, isScalar, type Scalar, visit } from 'yaml';
import type { YamlProblem } from './yaml-problem.ts';

const aliasesMax = 1000;

/** The first problem; null where there is none. */
export function nodeProblem(document: Document.Parsed): YamlProblem | null {
  const anchors = new Set<string>();
  let aliases = 0;
  let problem: YamlProblem | null = null;
  visit(document, (_key, node) => {
    if (isAlias(node)) {
      aliases += 1;
      const offset = node.range?.[0] ?? 0;
      if (aliases > aliasesMax) {
        problem = { offset, message: `found more than ${aliasesMax} aliases; expected values that are written out` };
      } else if (!anchors.has(node.source)) {
        problem = { offset, message: `found *${node.source}; expected an anchor &${node.source} before it` };
      }
    } else if (isNode(node)) {
      if (node.anchor !== undefined) anchors.add(node.anchor);
      if (isMap(node)) problem = repeatedKey(node.items);
    }
    return problem === null ? undefined : visit.BREAK;
  });
  return problem;
}

function repeatedKey(pairs: readonly { readonly key: unknown }[]): YamlProblem | null {
  const seen = new Set<string>();
  for (const { key } of pairs) {
    if (!isScalar(key)) continue;
    const text = keyText(key);
    if (seen.has(text)) {
      return { offset: key.range?.[0] ?? 0, message: 'found a duplicate key; keys must be unique' };
    }
    seen.add(text);
  }
  return null;
}

/** A key as it is written: 1 and 01 are two keys, which may be two classes. */
export function keyText({ value, source }: Scalar): string {
  return typeof value === 'string' ? value : (source ?? String(value));
}
