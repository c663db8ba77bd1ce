// Maps layers to PyTorch module names and weight layouts, for reading and writing PEFT files.

import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { TransformerFacts } from '../transformers/family.ts';
import { originName } from '../transformers/tensor-names.ts';
import type { VideoEncoder } from '../transformers/video/video-encoder.ts';
import type { OriginModule, OriginModuleOf } from './peft-modules.ts';

/** The original PyTorch model's module names and weight layout. */
export interface Origin {
  readonly moduleOf: OriginModuleOf;
  /** Whether the origin stores matrices as [in, out]. */
  readonly hasInputsFirst: boolean;
}

/** Maps a module or tensor name in a weights file to its name after transformers has loaded it. */
export function loadedName({ family }: TransformerFacts, name: string): string {
  return family.asLoaded?.(name) ?? name;
}

export function transformersOrigin(facts: TransformerFacts): Origin {
  const { family } = facts;
  return {
    moduleOf: (path) => {
      const name = originName(facts, `${path}/kernel`)?.replace(/\.weight$/, '');
      if (name === undefined) return null;
      const module = family.moduleOf ? family.moduleOf(name) : { name };
      return module && { ...module, name: loadedName(facts, module.name) };
    },
    hasInputsFirst: family.hasInputsFirst === true,
  };
}

/** The modules of a video encoder in the pretrained AutoModel. */
export function videoOrigin({ facts, torch }: VideoEncoder): Origin {
  const { moduleOf } = transformersOrigin(facts);
  const prefix = torch.submodule ? `${torch.submodule}.` : '';
  return {
    moduleOf(path) {
      const module = moduleOf(path);
      return module && { ...module, name: prefix + module.name.slice(facts.family.names.backbone.length) };
    },
    hasInputsFirst: false,
  };
}

/** `modules`: PyTorch's modules by the names of the source's layers. */
export function originByModules(modules: ReadonlyMap<string, OriginModule>): Origin {
  return {
    moduleOf: (path) => modules.get(path === 'head/output' ? 'predictions' : path.replace(/^backbone\//, '')) ?? null,
    hasInputsFirst: false,
  };
}

/** Layer kinds whose PyTorch module has parameters only, and no buffers. */
const wholeKinds: ReadonlySet<string> = new Set(['Dense', 'Conv2D', 'LayerNormalization']);

/** Returns the module that corresponds to exactly this layer, or null. */
export function wholeModule({ path, kind }: Layer, { moduleOf }: Origin): string | null {
  const module = moduleOf(path);
  return module && !module.part && wholeKinds.has(kind) ? module.name : null;
}

/** Returns a weight's PyTorch parameter name. */
export function parameterName(weight: string): 'weight' | 'bias' {
  return /\/(bias|beta)$/.test(weight) ? 'bias' : 'weight';
}

/** The shape that toOriginLayout() gives a weight of `shape`. */
export function originShape(shape: readonly number[], { hasInputsFirst }: Pick<Origin, 'hasInputsFirst'>): number[] {
  if (shape.length < 2 || (shape.length === 2 && hasInputsFirst)) return [...shape];
  return [...shape.slice(-2).reverse(), ...shape.slice(0, -2)];
}
