// Writes tokenizer.json and tokenizer_config.json for a test tokenizer.

import path from 'node:path';
import type { TestContext } from 'node:test';
import { folderWith } from '../../../../../test/support/fixtures/temporary-folder.ts';
import type { TokenizerFiles } from '../../modality.ts';

/** `config` is the content of tokenizer_config.json. The files are deleted after the test. */
export async function writtenTokenizer(
  context: TestContext,
  tokenizer: object,
  config: object = {},
): Promise<TokenizerFiles> {
  const folder = await folderWith(context, { tokenizer: JSON.stringify(tokenizer), config: JSON.stringify(config) });
  return { tokenizer: path.join(folder, 'tokenizer'), config: path.join(folder, 'config') };
}

/** Creates a word-level tokenizer whose IDs are indices into `words`. The last word is the unknown token. */
export function wordTokenizer(...words: readonly string[]) {
  const vocab = Object.fromEntries(words.map((word, id) => [word, id]));
  return {
    added_tokens: [],
    normalizer: null,
    pre_tokenizer: { type: 'WhitespaceSplit' },
    post_processor: null,
    decoder: null,
    model: { type: 'WordPiece', unk_token: words.at(-1), continuing_subword_prefix: '##', vocab },
  };
}
