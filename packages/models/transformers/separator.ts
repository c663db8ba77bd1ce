// Finds the separator token of a text pair, from which token type IDs are derived: in the tokenizer for a new model, or
// in an existing graph.

import type { Graph } from '@thaw/graph/graph.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';

/** Returns the separator's ID; undefined if the model takes single texts or has no token types. */
export function separatorIn({ layers }: Graph): number | undefined {
  return layers.find(({ kind }) => kind === 'TokenTypes')?.config.separator as number | undefined;
}

/** Returns the first token after the first text; undefined if the tokenizer has no pair template. */
export async function separatorOf(tokenizer: TokenizerFiles): Promise<number | undefined> {
  const { openTokenizer } = await import('@thaw/tasks/modalities/texts/tokenize.ts');
  return (await openTokenizer(tokenizer)).between[0];
}
