// Maps the numbered groups of a Keras 3 file to the layers in the model config. Keras visits the layers in config order
// and numbers each class within its model.

import type { GroupNames } from './keras-3-weights.ts';
import { autoName } from './stored-layer.ts';

/** A layer or nested model in a Keras model config. */
interface Listed {
  readonly class_name: string;
  readonly name?: unknown;
  readonly config: { readonly name?: unknown; readonly layers?: unknown };
}

/** Names of layers by the path of their group. Malformed layers are left out; reading the topology reports them. */
export function groupNames(topology: unknown): GroupNames {
  const names = new Map<string, string>();
  if (isListed(topology)) nameGroups(topology, 'layers', names);
  return names;
}

function nameGroups({ config }: Listed, groupPath: string, names: Map<string, string>): void {
  const counters = new Map<string, number>();
  for (const layer of Array.isArray(config.layers) ? (config.layers as unknown[]) : []) {
    if (!isListed(layer)) continue;
    const group = `${groupPath}/${autoName(counters, layer.class_name)}`;
    names.set(group, String(layer.name ?? layer.config.name));
    nameGroups(layer, `${group}/layers`, names);
  }
}

function isListed(value: unknown): value is Listed {
  const { class_name: kind, config } = (value ?? {}) as Partial<Listed>;
  return typeof kind === 'string' && typeof config === 'object' && config !== null;
}
