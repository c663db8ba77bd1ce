// Finds the token that divides two texts for a network that knows them apart by their types: in a tokenizer, for a new
// network, and in a network that is there.

import type { TokenizerFiles } from '@thaw/common/modalities/modality.ts';
import type { Graph } from '@thaw/common/model/graph.ts';

/** The token; undefined for a network that reads one text at a time, or knows no types. */
export function separatorIn({ layers }: Graph): number | undefined {
  return layers.find(({ kind }) => kind === 'TokenTypes')?.config.separator as number | undefined;
}

/** The first token behind the first text; undefined for a tokenizer that knows no pairs. */
export async function separatorOf(tokenizer: TokenizerFiles): Promise<number | undefined> {
  const { openTokenizer } = await import('@thaw/common/modalities/texts/tokenize.ts');
  return (await openTokenizer(tokenizer)).between[0];
}
