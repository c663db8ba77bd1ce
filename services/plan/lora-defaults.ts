// The adapters of the preset `lp-lora`, as far as the job file does not set them (ADR 40).

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { adapterKernels, withAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { layersMatching } from '@thaw/graph/stages/select.ts';
import { hasLoraPreset } from '@thaw/job/lora-preset.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';

const defaultRank = 16;
const projections = ['query', 'key', 'value', 'output'].map((name) => `backbone/block_*_${name}`);
/** With an adapter in the first layer, a GPU takes the decoded bytes, and no features pass through the host. */
const patchEmbedding = 'backbone/patches';

export function withLoraAdapters(spec: JobSpec, trunk: Graph): JobSpec {
  if (!hasLoraPreset(spec)) return spec;
  const adapters = { rank: defaultRank, layers: defaultLayers(trunk), ...spec.model.adapters };
  return { ...spec, model: { ...spec.model, adapters } };
}

/** False for a backbone that is narrower than the rank, or that has a layer without a gradient. */
export function canTrainLora(trunk: Graph): boolean {
  try {
    const adapters = adaptersFor(trunk, { rank: defaultRank, alpha: defaultRank, layers: defaultLayers(trunk) });
    partitionFor(withAdapters(trunk, adapters), adapters.flatMap(adapterKernels));
    return true;
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code !== 'Internal') return false;
    throw thrown;
  }
}

/** A CNN adapts the last third of its blocks, because the activations of the earlier ones take most of the memory. */
function defaultLayers(trunk: Graph): string[] {
  const exists = (pattern: string): boolean => layersMatching(trunk, pattern).length > 0;
  if (projections.every(exists)) return [patchEmbedding, ...projections].filter(exists);
  return [`last(${Math.ceil(blocksOf(trunk).length / 3)})`];
}
