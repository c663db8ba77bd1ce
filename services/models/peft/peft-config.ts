// What adapter_config.json of PEFT says of its adapters: the rank of each, and the factor of what it adds. A setting
// that would make another network of them is refused by its name.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';

/** What helps with everything that only PEFT can put on the source. */
export const mergeFirst = 'merge them in PEFT with merge_and_unload(), and train from the result as spec.model.source';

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
    .refine((value) => !isOfChangedSource(value), {
      error: ({ input }) => `found "${input}", which changes the weights of the source too; ${mergeFirst}`,
    }),
});

/** Whether PEFT takes what the adapters begin with out of the source's own weights. */
function isOfChangedSource(init: unknown): boolean {
  return typeof init === 'string' && /^(pissa|corda|astra|olora|loftq|lora_ga)/i.test(init);
}

export interface PeftConfig {
  /** Rank of the adapter at a module, which has its name in PyTorch's network. */
  readonly rankOf: (module: string) => number;
  /** Factor of what that adapter adds. */
  readonly scaleOf: (module: string) => number;
  /** What decides how the adapters add up, for digests. */
  readonly stated: object;
}

/** `content`: of the file `what`. Throws NotSupported. */
export function readPeftConfig(content: unknown, what: string): PeftConfig {
  const { success, data: config, error } = configSchema.safeParse(content);
  if (!success) {
    const [issue] = error.issues;
    throw new ThawError('NotSupported', `${what}: ${issue?.path.join('.')}: ${issue?.message}`);
  }
  const { rank_pattern: ranks, init_lora_weights: _, ...stated } = config;
  const ownRank = byPattern(ranks, `${what}: rank_pattern`);
  const ownAlpha = byPattern(stated.alpha_pattern, `${what}: alpha_pattern`);
  const rankOf = (module: string): number => ownRank(module) ?? stated.r;
  const scaleOf = (module: string): number => {
    const rank = rankOf(module);
    return (ownAlpha(module) ?? stated.lora_alpha) / (stated.use_rslora ? Math.sqrt(rank) : rank);
  };
  return { rankOf, scaleOf, stated };
}

/**
 * Finds a module's own number as get_pattern_key() of PEFT does: keys are regular expressions for the end of its name,
 * from a dot on, and the first that matches counts.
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
    const expected = 'expected the name of a module, or a regular expression that JavaScript has too';
    throw new ThawError('NotSupported', `${what}: found "${key}"; ${expected}`, { cause });
  }
}
