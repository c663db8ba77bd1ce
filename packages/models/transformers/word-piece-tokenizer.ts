// Builds the tokenizer.json of BERT's WordPiece tokenizer from vocab.txt. The tokenizer cleans the text, splits it at
// whitespace and punctuation, and splits each word into the longest pieces in the vocabulary.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

const requiredTokens = { unknown: '[UNK]', first: '[CLS]', last: '[SEP]' } as const;
const special = ['[PAD]', requiredTokens.unknown, requiredTokens.first, requiredTokens.last, '[MASK]'];

/**
 * Returns the content of tokenizer.json. `vocabText` has one token per line, in ID order; `config` is
 * tokenizer_config.json. Throws ModelInvalid if a special token is missing.
 */
export function wordPieceTokenizer(vocabText: string, config: unknown, what: string): object {
  const lines = vocabText.replace(/\r?\n$/, '').split(/\r?\n/);
  const vocab = Object.fromEntries(lines.map((word, id) => [word, id]));
  const missingToken = Object.values(requiredTokens).find((name) => !Object.hasOwn(vocab, name));
  if (missingToken !== undefined)
    throw new ThawError('ModelInvalid', `${what}: found no ${missingToken}; expected a BERT vocabulary`);
  const { do_lower_case: isLower = true, strip_accents: strip = null } = Object(config) as Readonly<
    Record<string, unknown>
  >;
  const token = (id: string) => ({ SpecialToken: { id, type_id: 0 } });
  const specialTokenEntry = (id: string) => [id, { id, ids: [vocab[id]], tokens: [id] }] as const;
  return {
    version: '1.0',
    truncation: null,
    padding: null,
    added_tokens: special
      .filter((content) => Object.hasOwn(vocab, content))
      .map((content) => ({
        id: vocab[content],
        content,
        single_word: false,
        lstrip: false,
        rstrip: false,
        normalized: false,
        special: true,
      })),
    normalizer: {
      type: 'BertNormalizer',
      clean_text: true,
      handle_chinese_chars: true,
      strip_accents: strip,
      lowercase: isLower,
    },
    pre_tokenizer: { type: 'BertPreTokenizer' },
    post_processor: {
      type: 'TemplateProcessing',
      single: [token(requiredTokens.first), { Sequence: { id: 'A', type_id: 0 } }, token(requiredTokens.last)],
      pair: [
        token(requiredTokens.first),
        { Sequence: { id: 'A', type_id: 0 } },
        token(requiredTokens.last),
        { Sequence: { id: 'B', type_id: 1 } },
        { SpecialToken: { id: requiredTokens.last, type_id: 1 } },
      ],
      special_tokens: Object.fromEntries([
        specialTokenEntry(requiredTokens.first),
        specialTokenEntry(requiredTokens.last),
      ]),
    },
    decoder: { type: 'WordPiece', prefix: '##', cleanup: true },
    model: {
      type: 'WordPiece',
      unk_token: requiredTokens.unknown,
      continuing_subword_prefix: '##',
      max_input_chars_per_word: 100,
      vocab,
    },
  };
}
