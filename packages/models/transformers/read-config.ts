// Finds a transformer's family from its config.json, and parses the config.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';
import { transformerFamilies } from '../families.ts';
import { parseConfig } from '../sources/model-file.ts';
import type { Family, TransformerFacts } from './family.ts';
import { configWithoutPooling } from './pooling-block.ts';

function titlesOf(some: readonly Family[], conjunction: 'and' | 'or'): string {
  const titles = some.map(({ title }) => title);
  return `${titles.slice(0, -1).join(', ')} ${conjunction} ${titles.at(-1)}`;
}

export const transformerTitles = titlesOf(transformerFamilies, 'and');

/**
 * Parses a config before the weights are downloaded. Returns null for an unlisted family. Throws NotSupported for an
 * unlisted language model or an unsupported setting; `what` names the model in errors.
 */
export function transformerFacts(config: unknown, what: string): TransformerFacts | null {
  const { model_type: type } = (config ?? {}) as { readonly model_type?: unknown };
  const family = transformerFamilies.find((one) => one.type === type);
  if (!family) {
    rejectUnknownCausalLm(config, what);
    return null;
  }
  const { config: encoder, bias } = configWithoutPooling(config as object);
  const facts = parseConfig<object>(family.config, encoder, `${what}: config.json`);
  return { family, ...facts, ...(bias && { meanPoolingBias: bias }) } as TransformerFacts;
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
  const causalLms = transformerFamilies.filter((family) => 'causalLmSuffix' in family);
  const textFamily = causalLms.find(({ type }) => type === data.text_config?.model_type);
  const hasExperts = Object.keys(config as object).some((key) => /^(num|n)_\w*experts$/.test(key));
  const other = hasExperts ? 'a mixture of experts' : 'an unsupported architecture';
  const found = `found ${data.architectures[0]} (${data.model_type}), ${textFamily ? 'a multimodal model' : other}`;
  const expected = textFamily
    ? `a text-only ${textFamily.title} model with model_type ${textFamily.type}`
    : `a language model with the architecture of ${titlesOf(causalLms, 'or')}`;
  throw new ThawError('NotSupported', `${what}: ${found}; expected ${expected}`);
}
