// Reads each adapter's rank and scaling from PEFT's adapter_config.json. An unsupported setting that would change the
// model is rejected by name.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';
import { parseConfig } from '../sources/model-file.ts';

/** The remedy for adapters that only PEFT can apply. */
export const mergeFirst =
  "merge the adapters with PEFT's merge_and_unload() and use the merged model as spec.model.source";

const factor = z.number().gt(0);
const factors = z.record(z.string(), factor).nullish();
const configSchema = z.object({
  peft_type: z.literal('LORA'),
  r: z.int().min(1),
  lora_alpha: factor,
  alpha_pattern: factors,
  use_rslora: z.boolean().default(false),
  use_dora: z.literal(false).default(false),
  bias: z.literal('none').default('none'),
  lora_bias: z.literal(false).default(false),
  layer_replication: z.null().default(null),
  rank_pattern: z.record(z.string(), z.int().min(1)).nullish(),
  init_lora_weights: z
    .unknown()
    .optional()
    .refine((value) => !modifiesBaseWeights(value), {
      error: ({ input }) => `found "${input}", which also changes the base model's weights; ${mergeFirst}`,
    }),
});

/** Whether this initialization subtracts the initial adapter from the base model's weights. */
function modifiesBaseWeights(init: unknown): boolean {
  return typeof init === 'string' && /^(pissa|corda|astra|olora|loftq|lora_ga)/i.test(init);
}

export interface PeftConfig {
  /** Returns the LoRA rank for a PyTorch module name. */
  readonly rankOf: (module: string) => number;
  /** Returns the LoRA scaling factor for a PyTorch module name. */
  readonly scaleOf: (module: string) => number;
  /** The settings that affect the adapters' output, for digests. */
  readonly stated: object;
}

/** Validates the parsed content of the file named `what`. Throws NotSupported. */
export function readPeftConfig(content: unknown, what: string): PeftConfig {
  const config = parseConfig(configSchema, content, what);
  const { rank_pattern: ranks, init_lora_weights: _, ...stated } = config;
  const rankOverride = byPattern(ranks, `${what}: rank_pattern`);
  const alphaOverride = byPattern(stated.alpha_pattern, `${what}: alpha_pattern`);
  const rankOf = (module: string): number => rankOverride(module) ?? stated.r;
  const scaleOf = (module: string): number => {
    const rank = rankOf(module);
    return (alphaOverride(module) ?? stated.lora_alpha) / (stated.use_rslora ? Math.sqrt(rank) : rank);
  };
  return { rankOf, scaleOf, stated };
}

/**
 * Looks up a per-module override like PEFT's get_pattern_key(): keys are regular expressions for a dotted suffix of the
 * module name, and the first match wins.
 */
function byPattern(
  numbers: Readonly<Record<string, number>> | null | undefined,
  what: string,
): (module: string) => number | undefined {
  const patterns = Object.entries(numbers ?? {}).map(([key, value]) => ({ pattern: compiled(key, what), value }));
  return (module) => patterns.find(({ pattern }) => pattern.test(module))?.value;
}

function compiled(key: string, what: string): RegExp {
  try {
    return new RegExp(`^(.*\\.)?(${key})$`, 'u');
  } catch (cause) {
    const expected = 'expected a module name, or a regular expression that is also valid in JavaScript';
    throw new ThawError('NotSupported', `${what}: found "${key}"; ${expected}`, { cause });
  }
}
