// Holds the weights that come ahead of a request until it takes them, and knows the files in which those of the open
// model lie.

import type { Tensor, Weights } from '@thaw/common/model/graph.ts';
import type { OpenFile } from '@thaw/common/tensors/large-tensor.ts';
import { requireUnchanged } from '@thaw/common/tensors/safetensors-file.ts';
import { mappedWeights } from './mapped-weights.ts';
import type { InferenceModel } from './messages.ts';

type Weighted<Given> = Given & { readonly weights: Weights };

export interface HeldWeights {
  add(name: string, tensor: Tensor): void;
  /** Adds the weights that have come since they were last taken. */
  withWeights<Given>(given: Given): Weighted<Given>;
  /** The same for a model that nothing trains. Only TensorFlow computes with weights where they lie. */
  withMapped<Model extends Pick<InferenceModel, 'graph' | 'engine' | 'isExact'>>(given: Model): Weighted<Model>;
  /** Throws ModelInvalid where a file that is mapped was written to. */
  requireUnchanged(): void;
}

export function heldWeights(map = mappedWeights): HeldWeights {
  let weights = new Map<string, Tensor>();
  let mappedFiles: readonly OpenFile[] = [];
  const withWeights = <Given>(given: Given): Weighted<Given> => {
    const taken = { ...given, weights };
    weights = new Map();
    return taken;
  };
  return {
    add: (name, tensor) => void weights.set(name, tensor),
    withWeights,
    withMapped(given) {
      const model = withWeights(given);
      if (model.engine !== 'tensorflow') return model;
      const mapped = map(model);
      mappedFiles = mapped.files;
      return { ...model, weights: mapped.weights };
    },
    requireUnchanged: () => mappedFiles.forEach(requireUnchanged),
  };
}
