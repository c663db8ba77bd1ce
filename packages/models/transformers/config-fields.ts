// config.json fields shared by several families, and the model properties derived from them.

import type { DropoutRates } from '@thaw/graph/dropout.ts';
import { z } from 'zod';
import type { CommonFacts } from './family.ts';

export const count = z.int().min(1).max(1_000_000);
export const epsilon = z.number().gt(0);
export const dropoutRate = z.number().min(0).lt(1);

export const common = {
  architectures: z.array(z.string()).nullish(),
  problem_type: z.string().nullish(),
  // transformers omits this field for two classes with default names.
  id2label: z.record(z.string(), z.string()).default({ 0: 'LABEL_0', 1: 'LABEL_1' }),
  is_decoder: z.literal(false).default(false),
  add_cross_attention: z.literal(false).default(false),
};
type Common = z.infer<z.ZodObject<typeof common>>;

export const encoder = {
  ...common,
  num_hidden_layers: count.default(12),
  num_attention_heads: count.default(12),
  hidden_size: count.default(768),
  hidden_act: z.literal('gelu').default('gelu'),
  layer_norm_eps: epsilon.default(1e-12),
  hidden_dropout_prob: dropoutRate.default(0.1),
  attention_probs_dropout_prob: dropoutRate.default(0.1),
};
type Encoder = z.infer<z.ZodObject<typeof encoder>>;

/** The fields of encoders that read patches of images or clips. */
export const patchEncoder = {
  ...encoder,
  hidden_dropout_prob: dropoutRate.default(0),
  attention_probs_dropout_prob: dropoutRate.default(0),
  qkv_bias: z.literal(true).default(true),
  num_channels: z.literal(3).default(3),
  patch_size: count,
  image_size: count.default(224),
};

/** `inner` is the hidden size of the MLP. */
export function encoderFacts(config: Encoder, inner: number): CommonFacts {
  const { num_hidden_layers: blocks, num_attention_heads: heads, hidden_size: width, layer_norm_eps: epsilon } = config;
  return { blocks, heads, width, inner, epsilon, ...headOutputsOf(config), dropout: dropoutOf(config) };
}

function dropoutOf({ hidden_dropout_prob: hidden, attention_probs_dropout_prob: attention }: Encoder): DropoutRates {
  return { embedded: hidden, attention, attended: hidden, mixed: hidden };
}

/** Describes the outputs of the pretrained head. Multi-label classifiers are ignored. */
export function headOutputsOf(config: Common): Pick<CommonFacts, 'labels' | 'ofTokens'> {
  const { architectures, problem_type: problem, id2label } = config;
  const [architecture = ''] = architectures ?? [];
  const named = Object.entries(id2label).sort(([a], [b]) => Number(a) - Number(b));
  const names = named.map(([, name]) => name);
  if (architecture.endsWith('ForQuestionAnswering')) return { labels: [], ofTokens: { kind: 'answers', labels: [] } };
  if (architecture.endsWith('ForTokenClassification'))
    return { labels: [], ofTokens: { kind: 'entities', labels: names } };
  const isSingleLabel = (problem ?? 'single_label_classification') === 'single_label_classification';
  const areClasses = /For(Sequence|Image|Video)Classification$/.test(architecture) && names.length > 1;
  return { labels: areClasses && isSingleLabel ? names : [] };
}
