// Buffers the weights that arrive before their request, and tracks the memory-mapped files of the open model.

import type { OpenFile } from '@thaw/common/tensors/large-tensor.ts';
import { requireUnchanged } from '@thaw/common/tensors/safetensors-file.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { mappedWeights } from './mapped-weights.ts';
import type { InferenceModel } from './messages.ts';

type Weighted<Given> = Given & { readonly weights: Weights };

export interface LoadedWeights {
  add(name: string, tensor: Tensor): void;
  /** Attaches the weights received since the last call. */
  withWeights<Given>(given: Given): Weighted<Given>;
  /** Like withWeights(), but memory-maps the weights of an inference-only model. Only TensorFlow supports that. */
  withMapped<Model extends Pick<InferenceModel, 'graph' | 'engine' | 'gpus' | 'isExact'>>(
    given: Model,
  ): Weighted<Model>;
  /** Throws ModelInvalid if a mapped file was modified. */
  requireUnchanged(): void;
}

export function loadedWeights(map = mappedWeights): LoadedWeights {
  let weights = new Map<string, Tensor>();
  let mappedFiles: readonly OpenFile[] = [];
  const withWeights = <Given>(given: Given): Weighted<Given> => {
    const weighted = { ...given, weights };
    weights = new Map();
    return weighted;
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
