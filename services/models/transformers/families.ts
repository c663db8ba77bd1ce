// Registry of the transformers families for text and video, plus ViT and DINOv2. timm's image families and their
// transformers classes (ResNet, ConvNeXt, SigLIP, Swin) are registered in ../torch/families.ts. To add a family, add a
// file in families/, a line here and a model in test/parity/torch/transformers_models.py: only families verified
// against the original implementation are supported.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';
import { bert } from './families/bert.ts';
import { dinov2 } from './families/dinov2.ts';
import { distilbert } from './families/distilbert.ts';
import { gemma, gemma2, gemma3 } from './families/gemma.ts';
import { gpt2 } from './families/gpt2.ts';
import { llama } from './families/llama.ts';
import { mistral } from './families/mistral.ts';
import { qwen2 } from './families/qwen2.ts';
import { qwen3 } from './families/qwen3.ts';
import { roberta } from './families/roberta.ts';
import { videomae } from './families/videomae.ts';
import { vit } from './families/vit.ts';
import { vjepa2 } from './families/vjepa2.ts';
import { xlmRoberta } from './families/xlm-roberta.ts';
import type { Family, TransformerFacts } from './family.ts';
import { configWithoutPooling } from './pooling-block.ts';

export const families: readonly Family[] = [
  llama,
  mistral,
  qwen2,
  qwen3,
  gemma,
  gemma2,
  gemma3,
  gpt2,
  bert,
  distilbert,
  roberta,
  xlmRoberta,
  vit,
  dinov2,
  vjepa2,
  videomae,
];

function titlesOf(some: readonly Family[], conjunction: 'and' | 'or'): string {
  const titles = some.map(({ title }) => title);
  return `${titles.slice(0, -1).join(', ')} ${conjunction} ${titles.at(-1)}`;
}

export const transformerFamilies = titlesOf(families, 'and');

/**
 * Parses a config before the weights are downloaded. Returns null for an unlisted family. Throws NotSupported for an
 * unlisted language model or an unsupported setting; `what` names the model in errors.
 */
export function transformerFacts(config: unknown, what: string): TransformerFacts | null {
  const { model_type: type } = (config ?? {}) as { readonly model_type?: unknown };
  const family = families.find((one) => one.type === type);
  if (!family) {
    rejectUnknownCausalLm(config, what);
    return null;
  }
  const { config: encoder, bias } = configWithoutPooling(config as object);
  const { success, data, error } = family.config.safeParse(encoder);
  if (success) return { family, ...data, ...(bias && { meanPoolingBias: bias }) } as TransformerFacts;
  const [issue] = error.issues;
  throw new ThawError('NotSupported', `${what}: config.json: ${issue?.path.join('.')}: ${issue?.message}`);
}

const otherConfig = z.object({
  model_type: z.string(),
  architectures: z.tuple([z.string().regex(/(ForCausalLM|LMHeadModel|ForConditionalGeneration)$/)], z.string()),
  text_config: z.object({ model_type: z.string().optional() }).nullish(),
});

/** Rejects a language model with an unsupported architecture, and names the supported alternatives. */
function rejectUnknownCausalLm(config: unknown, what: string): void {
  const { data } = otherConfig.safeParse(config);
  if (!data) return;
  const causalLms = families.filter((family) => 'causalLmSuffix' in family);
  const textFamily = causalLms.find(({ type }) => type === data.text_config?.model_type);
  const hasExperts = Object.keys(config as object).some((key) => /^(num|n)_\w*experts$/.test(key));
  const other = hasExperts ? 'a mixture of experts' : 'an unsupported architecture';
  const found = `found ${data.architectures[0]} (${data.model_type}), ${textFamily ? 'a multimodal model' : other}`;
  const expected = textFamily
    ? `a text-only ${textFamily.title} model with model_type ${textFamily.type}`
    : `a language model with the architecture of ${titlesOf(causalLms, 'or')}`;
  throw new ThawError('NotSupported', `${what}: ${found}; expected ${expected}`);
}
