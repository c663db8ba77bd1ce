// Infers a model's blocks from its module names. A block is a numbered module with named children, such as `blocks.11`
// or `layer4.1`. A numbered module that mostly consists of such modules is a stage, not a block.

import type { Layer } from '@thaw/graph/layers/layer.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';

/** Sets `config.block` on each layer with weights. `modules` maps layer paths to module names. */
export function withBlocks(layers: readonly Layer[], modules: ReadonlyMap<string, string>): Layer[] {
  const kernels = layers.filter((layer) => kindOf(layer).affine).map(({ path }) => modules.get(path) ?? '');
  const blocks = blocksAmong(kernels);
  if (blocks.size === 0) return [...layers];
  const blockAncestors = new Set([...blocks].flatMap(ancestors));
  return layers.map((layer) => {
    const module = modules.get(layer.path) ?? '';
    // A module outside the blocks, such as `stem` or `stages.1.downsample`, is a block of its own.
    const block = [...ancestors(module), module].find((name) => blocks.has(name) || !blockAncestors.has(name));
    return block && layer.weights.length > 0 ? { ...layer, config: { ...layer.config, block } } : layer;
  });
}

/** Lists a module's ancestors, outermost first. */
function ancestors(module: string): string[] {
  const parts = module.split('.');
  return parts.slice(1).map((_, i) => parts.slice(0, i + 1).join('.'));
}

const trailingIndex = /\d+[a-z]?$/;

/** `kernels`: the modules of the convolutions and linear layers. */
function blocksAmong(kernels: readonly string[]): Set<string> {
  const kernelsByModule = new Map<string, string[]>();
  for (const kernel of kernels)
    for (const module of ancestors(kernel))
      kernelsByModule.set(module, [...(kernelsByModule.get(module) ?? []), kernel]);
  const hasNamedParts = (module: string): boolean => {
    const moduleKernels = kernelsByModule.get(module) ?? [];
    return moduleKernels.length > 1 && moduleKernels.some((kernel) => /^\D/.test(kernel.slice(module.length + 1)));
  };
  const numbered = [...kernelsByModule.keys()].filter((module) => trailingIndex.test(module) && hasNamedParts(module));
  // The number in `layer4.1` is a list index. The one in `conv2` counts only if there is a similar `conv1`.
  const isRepeated = (module: string): boolean =>
    numbered.some(
      (other) => other !== module && other.replace(trailingIndex, '') === module.replace(trailingIndex, ''),
    );
  const units = new Set(numbered.filter((module) => /(^|\.)\d+$/.test(module) || isRepeated(module)));
  const isBlock = (module: string): boolean => {
    const moduleKernels = kernelsByModule.get(module) ?? [];
    const deeper = moduleKernels.filter((kernel) =>
      ancestors(kernel).some((other) => other.length > module.length && units.has(other)),
    );
    return 2 * deeper.length <= moduleKernels.length;
  };
  return new Set([...units].filter(isBlock));
}
