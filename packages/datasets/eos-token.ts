// Finds the model's end-of-text (EOS) token, which separates the documents in a text file.

import type { TaskName } from '@thaw/common/task-names.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';

/** Returns undefined for tasks other than language modeling. */
export async function eosTokenFor(task: TaskName, tokenizer: TokenizerFiles | undefined): Promise<string | undefined> {
  if (labelRulesOf(task).textLayout !== 'corpus' || !tokenizer) return undefined;
  const { openTokenizer } = await import('@thaw/tasks/modalities/texts/tokenize.ts');
  return (await openTokenizer(tokenizer)).endToken?.name;
}
