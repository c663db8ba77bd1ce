// Reads weights in Keras 3's layout (`.weights.h5`, and inside of `.keras`), such as `layers/conv2d_3/vars/0`. Groups
// are numbered by class within a model; the layer's own name is the attribute `name` of `vars`, which early versions
// did not write.

import type { Group } from './keras-hdf5.ts';
import { type StoredLayer, splitCounter } from './stored-layer.ts';

/** Groups that contain no layers: training state and random generator state. */
const notWeights = new Set(['optimizer', 'metrics', '_metrics', 'compile_metrics', 'loss_tracker', 'seed_generator']);

/** Layer names by group path (`layers/functional/layers/conv2d_3`), for files that do not store the names. */
export type GroupNames = ReadonlyMap<string, string>;

/** The layers that have weights; null if the group is not in Keras 3's layout. */
export function keras3Layers(root: Group, names: GroupNames): StoredLayer[] | null {
  if (!root.has('layers')) return null;
  const found: StoredLayer[] = [];
  walk(root, [], { names, found });
  return found;
}

interface Walk {
  readonly names: GroupNames;
  readonly found: StoredLayer[];
}

/** Appends a group's layers to `found`. `path` lists the names of the enclosing models, with null for unnamed ones. */
function walk(group: Group, path: readonly (string | null)[], { names, found }: Walk): void {
  const vars = group.group('vars');
  if (vars) found.push(...layerOf(group.path, vars, path));
  for (const key of group.keys()) {
    if (key === 'vars' || notWeights.has(key) || group.isArray(key)) continue;
    const inner = group.group(key) as Group;
    if (key !== 'layers') {
      walk(inner, [...path, nameOf(inner, names)], { names, found });
      continue;
    }
    for (const counted of inner.keys()) {
      const layer = inner.group(counted) as Group;
      walk(layer, [...path, nameOf(layer, names)], { names, found });
    }
  }
}

function nameOf(group: Group, names: GroupNames): string | null {
  const name = group.group('vars')?.attribute('name');
  return typeof name === 'string' ? name : (names.get(group.path) ?? null);
}

function layerOf(groupPath: string, vars: Group, path: readonly (string | null)[]): StoredLayer[] {
  const keys = vars.keys().sort((a, b) => Number(a) - Number(b));
  if (keys.length === 0) return [];
  const { base, counter } = splitCounter(groupPath.slice(groupPath.lastIndexOf('/') + 1));
  const named = path.length > 0 && path.every((name) => name !== null);
  return [
    {
      name: named ? path.join('/') : null,
      kind: base,
      counter,
      location: groupPath,
      arrays: keys.map((key) => ({ name: key, tensor: vars.array(key) })),
    },
  ];
}
