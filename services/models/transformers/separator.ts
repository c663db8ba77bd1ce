// Finds the separator token of a text pair, from which token type IDs are derived: in the tokenizer for a new model, or
// in an existing graph.

import type { TokenizerFiles } from '@thaw/common/modalities/modality.ts';
import type { Graph } from '@thaw/common/model/graph.ts';

/** Returns the separator's ID; undefined if the model takes single texts or has no token types. */
export function separatorIn({ layers }: Graph): number | undefined {
  return layers.find(({ kind }) => kind === 'TokenTypes')?.config.separator as number | undefined;
}

/** Returns the first token after the first text; undefined if the tokenizer has no pair template. */
export async function separatorOf(tokenizer: TokenizerFiles): Promise<number | undefined> {
  const { openTokenizer } = await import('@thaw/common/modalities/texts/tokenize.ts');
  return (await openTokenizer(tokenizer)).between[0];
}
