// Names of these graphs' weights in files of transformers, by the table of each family: where weights are read from,
// and what they are called in a result, so that transformers opens it again.

import type { TransformerFacts } from './family.ts';

/** Names that the layers of a new head have in a classifier of transformers. */
const ofHeads: Readonly<Record<string, string>> = {
  'head/dense': 'backbone/pooler',
  'head/output': 'backbone/predictions',
};

/**
 * A weight's name in files of transformers: `backbone/block_3_query/kernel` is
 * `bert.encoder.layer.3.attention.self.query.weight`. Null for a weight that no such file has.
 */
export function originName({ family, ofTokens }: TransformerFacts, weight: string): string | null {
  const { network, block, modules, classifier } = family.names;
  const path = weight.slice(0, weight.lastIndexOf('/'));
  const own = weight.slice(path.length + 1);
  const [, index, layer = ''] = /^backbone\/(?:block_(\d+)_)?(\w+)$/.exec(ofHeads[path] ?? path) ?? [];
  const last = own === 'bias' || own === 'beta' ? 'bias' : 'weight';
  const head = ofTokens && layer === 'predictions' ? tokenHead(ofTokens) : classifier[layer];
  if (head !== undefined) return `${head}.${last}`;
  const module = modules[layer];
  if (module === undefined) return null;
  return `${network}${index === undefined ? '' : `${block}${index}.`}${module}.${last}`;
}

/** Name of the layer that answers for each token, which is the same in all families. */
export function tokenHead({ kind }: NonNullable<TransformerFacts['ofTokens']>): string {
  return kind === 'answers' ? 'qa_outputs' : 'classifier';
}

/**
 * The present name of a stored tensor. Older files call the parts of a normalisation otherwise, and files of a network
 * alone leave the prefix out.
 */
export function usualName({ family }: TransformerFacts, stored: string): string {
  const { network, block, modules } = family.names;
  const name = stored.replace(/\.gamma$/, '.weight').replace(/\.beta$/, '.bias');
  const isBare = [block, 'embeddings.', ...Object.values(modules).map((module) => `${module}.`)].some((start) =>
    name.startsWith(start),
  );
  return isBare && !name.startsWith(network) ? network + name : name;
}

/** Whether a file has the layer that transformers puts between the first token and a classifier. */
export function hasPooler(facts: TransformerFacts, stored: Iterable<string>): boolean {
  const pooler = originName(facts, 'backbone/pooler/kernel');
  return [...stored].some((name) => usualName(facts, name) === pooler);
}
