// Exports a fine-tuned DETR as a DetrForObjectDetection of transformers, and reads those weights back.

import { openSafetensors } from '@thaw/common/tensors/safetensors-file.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { type ExportableModel, labelMaps } from '../exportable-model.ts';
import { imageProcessor } from '../image-processor.ts';
import type { TorchGraph } from '../torch/torch-architecture.ts';
import { readTorchWeights, torchTensors } from '../torch/torch-weights.ts';
import { type DetrConfig, detrConfig } from './detr-config.ts';
import { detrGraph } from './detr-graph.ts';

/** Returns the content of the exported files; null for other models, or if no transformers processor matches. */
export function detrForm({ graph, weights, classes, preprocessing, transformersConfig }: ExportableModel) {
  if (modelOutput(graph).grid?.decoding !== 'queries') return null;
  const config = {
    ...transformersConfig,
    architectures: ['DetrForObjectDetection'],
    dtype: 'float32',
    torch_dtype: 'float32',
    // transformers 4 would otherwise download ImageNet weights and then overwrite them.
    use_pretrained_backbone: false,
    ...labelMaps(classes),
  };
  const parsed = detrConfig(config, 'the trained model');
  const settings = preprocessing as ImageSettings;
  if (!parsed || settings.channelOrder !== 'rgb' || settings.resize !== 'squash') return null;
  return {
    config,
    processor: { ...imageProcessor(settings, 'DetrImageProcessor') },
    tensors: () => torchTensors(rebuilt(graph, parsed), weights),
  };
}

/** Reads the exported weights of `graph`. Throws ModelInvalid. */
export function readDetrWeights(file: string, graph: Graph, config: DetrConfig): Weights {
  return readTorchWeights(rebuilt(graph, config), openSafetensors(file, file), file);
}

function rebuilt(graph: Graph, config: DetrConfig): TorchGraph {
  const [height = 0, width = 0] = inputShapeOf(graph);
  return detrGraph(config, { height, width }, 'head');
}
