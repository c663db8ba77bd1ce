// The text modality. The coordinator tokenizes the dataset once, so trainers read sequences of token IDs and need no
// tokenizer.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { z } from 'zod';
import type { Modality } from '../modality.ts';
import { splitPair } from './question-text.ts';
import { readOriginalText, readText } from './read-text.ts';
import { sequenceLengthMax, type TextSettings } from './text-settings.ts';
import { sequenceReader, tokensInput } from './token-sequences.ts';

export interface TextTypes {
  readonly input: { readonly tokens?: number | undefined };
  readonly augment: object;
  readonly settings: TextSettings;
  readonly stated: object;
  readonly augmentation: { readonly kind: string };
}

export const textModality: Modality<TextTypes> = {
  noun: 'text',
  canBeInline: true,
  extensions: new Set(['.txt', '.md']),
  fields: {
    input: z
      .strictObject({
        tokens: z
          .int()
          .min(8)
          .max(sequenceLengthMax)
          .optional()
          .describe(
            "Text only: maximum sequence length in training (max_length), up to the model's context length. " +
              'Default: long enough for 95% of the texts in classification; 128 in language modeling.',
          ),
      })
      .describe('For text, this configures tokenization.'),
    augment: {},
  },
  problems: () => [],
  wantedShape: ({ tokens }) => (tokens === undefined ? undefined : [tokens]),
  resolve(_, { graph, source }) {
    const [tokens, ...others] = inputShapeOf(graph);
    if (tokens !== undefined && others.length === 0) return { settings: { tokens }, augment: [], warnings: [] };
    throw new ThawError('ModelInvalid', `spec.model.source: ${source} is not a text model`);
  },
  likely: ({ graph }) =>
    graph.layers.some(({ kind }) => kind === 'Embedding') ? "Text is tokenized with the model's tokenizer." : null,
  stored: z.object({
    tokens: z.int().positive(),
    hasWords: z.literal(true).optional(),
    keepsTokens: z.literal(true).optional(),
    joinsIdentifiers: z.literal(true).optional(),
    hasBuckets: z.literal(true).optional(),
    hasPairs: z.literal(true).optional(),
    chat: z
      .object({
        end: z.int().nonnegative().nullable(),
        otherEnds: z.array(z.int().nonnegative()).optional(),
        system: z.string().optional(),
      })
      .optional(),
    questions: z.object({ mayLack: z.boolean() }).optional(),
  }),
  withTokenizer: (settings, tokenizer) => ({ ...settings, tokenizer }),
  resizing: ({ tokens, hasPairs, questions }) => {
    const [what, how] = questions
      ? ['A question and its context are', ': `tokenizer(question, context)`']
      : hasPairs
        ? ['A text pair is', ': `tokenizer(text, text_pair)`']
        : ['Text is', ''];
    return (
      `${what} tokenized with \`model/tokenizer.json\`, as by transformers' \`AutoTokenizer\`${how}. ` +
      `The sequence length in training was ${tokens}.`
    );
  },
  describe: (settings) => ('tokens' in settings ? `${settings.tokens} tokens` : 'texts'),
  inputShape: ({ tokens }) => [tokens],
  pace: ({ tokens }) => ({ unit: 'tokens', ofSample: tokens }),
  rules: 'texts 1',
  toInput: tokensInput,
  open: async ({ settings }) => sequenceReader(settings),
  async openFullLength(settings, graph) {
    return settings.tokenizer ? (await import('./length-buckets.ts')).openFullLengthTexts(settings, graph) : null;
  },
  // Labels are already aligned with tokens, so the transform is the identity.
  coordinateTransformer:
    ({ settings: { tokens } }) =>
    () => ({ width: tokens, height: 1, map: { xx: 1, xy: 0, yx: 0, yy: 1, left: 0, top: 0 } }),
  async wordsOf(bytes, { tokenizer, ...settings }, graph) {
    if (!tokenizer) throw new Error('the tokenizer is missing');
    const encoder = await (await import('./tokenize.ts')).openTokenizer(tokenizer);
    const tokens = (await import('./length-buckets.ts')).inferenceLengthMax(settings.tokens, graph);
    return (await import('./tag-words.ts')).visibleWords(readOriginalText(bytes), { ...settings, tokens }, encoder);
  },
  async openChunker(options) {
    const { openTextChunker } = await import('./chunk-texts.ts');
    return openTextChunker(options);
  },
  openCheck: async ({ arePairs } = {}) => ({
    async read({ bytes }) {
      const text = readText(bytes as Uint8Array);
      if (arePairs) splitPair(text);
      return Buffer.from(text);
    },
  }),
  warnings: async () => [],
  thumbnail: async () => {
    throw new Error('text has no thumbnail');
  },
  async quote(row, { tokenizer, hasPairs }) {
    if (!tokenizer) throw new Error('the tokenizer is missing');
    const opened = await (await import('./tokenize.ts')).openTokenizer(tokenizer);
    // Copy the bytes, because a row in a file may not be 4-byte aligned.
    const ids = [...new Int32Array(Uint8Array.from(row).buffer)].filter((token) => token >= 0);
    return hasPairs ? (await import('./text-pairs.ts')).quotePair(ids, opened) : opened.decode(ids);
  },
  openFingerprints: async () => (await import('./fingerprint.ts')).textFingerprints,
};
