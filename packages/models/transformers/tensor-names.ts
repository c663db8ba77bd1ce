// Maps graph weights to transformers tensor names with each family's table, for both import and export.

import type { TransformerFacts } from './family.ts';

/** Maps the layers of a new head to the corresponding layers of a transformers classifier. */
const headLayers: Readonly<Record<string, string>> = {
  'head/dense': 'backbone/pooler',
  'head/output': 'backbone/predictions',
};

/**
 * Returns a weight's transformers name, or null if it has none. For example, `backbone/block_3_query/kernel` is
 * `bert.encoder.layer.3.attention.self.query.weight`.
 */
export function originName({ family, ofTokens }: TransformerFacts, weight: string): string | null {
  const { backbone, block, modules, classifier } = family.names;
  const path = weight.slice(0, weight.lastIndexOf('/'));
  const parameterName = weight.slice(path.length + 1);
  const [, index, layer = ''] = /^backbone\/(?:block_(\d+)_)?(\w+)$/.exec(headLayers[path] ?? path) ?? [];
  const suffix = parameterName === 'bias' || parameterName === 'beta' ? 'bias' : 'weight';
  const head = ofTokens && layer === 'predictions' ? tokenHead(ofTokens) : classifier[layer];
  if (head !== undefined) return `${head}.${suffix}`;
  const module = modules[layer];
  if (module === undefined) return null;
  return `${backbone}${index === undefined ? '' : `${block}${index}.`}${module}.${suffix}`;
}

/** Module name of the per-token head, which is the same in all families. */
export function tokenHead({ kind }: NonNullable<TransformerFacts['ofTokens']>): string {
  return kind === 'answers' ? 'qa_outputs' : 'classifier';
}

/**
 * Returns the canonical name of a stored tensor. Older files use gamma and beta for LayerNorm parameters, and files
 * without a head omit the base model prefix.
 */
export function canonicalName({ family }: TransformerFacts, stored: string): string {
  const { backbone, block, modules } = family.names;
  const name = stored.replace(/\.gamma$/, '.weight').replace(/\.beta$/, '.bias');
  const isBare = [block, 'embeddings.', ...Object.values(modules).map((module) => `${module}.`)].some((start) =>
    name.startsWith(start),
  );
  return isBare && !name.startsWith(backbone) ? backbone + name : name;
}

/** Whether a file includes the pooler, the layer between the first token and the classifier. */
export function hasPooler(facts: TransformerFacts, stored: Iterable<string>): boolean {
  const pooler = originName(facts, 'backbone/pooler/kernel');
  return [...stored].some((name) => canonicalName(facts, name) === pooler);
}
