// Opens a trained model for several input sizes: the training size, and other sequence lengths up to the model's maximum. All
// sizes share the weights.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { EngineModel, StageProgram } from '@thaw/engine/engine.ts';
import { blockSizeOf, withGpuBlocks } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { FullLengthRow, RowReader, Sample } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { InferenceModel } from './messages.ts';

export interface SizedModel {
  readonly reader: RowReader;
  readonly blockSize: number;
  /** Whether a last block is padded, so that a sample's output does not depend on the number of samples. */
  readonly padsBlocks: boolean;
  /** The engine model for this input size. */
  readonly model: EngineModel;
  /** Returns the program for a batch of `rows` samples; by default a full block. */
  program(rows?: number): StageProgram;
}

export interface SizedModels {
  /** The model at the training input size. */
  readonly usual: SizedModel;
  /** Whether samples may have other sizes. */
  readonly hasVariableSize: boolean;
  /** Whether rows are RGB bytes instead of tokens. */
  readonly readsPixels?: boolean;
  /** The row sizes of the low-latency mode, in ascending order. */
  readonly coarseSizes: readonly number[];
  /** Reads a sample as a row. Throws BadSample. */
  read(sample: Sample): Promise<FullLengthRow>;
  /** Returns the model for samples of `rowBytes` bytes. */
  sized(rowBytes: number): SizedModel;
}

/** Maximum tokens in a block of longer texts, because attention memory is quadratic in the sequence length. */
const largeTokensMax = 4096;

type Described = Pick<InferenceModel, 'graph' | 'task' | 'loss' | 'preprocessing'>;

/** Gives a model the block size of the device that runs it. */
export function withDeviceBlocks<Model extends Pick<InferenceModel, 'graph' | 'gpus'>>(model: Model): Model {
  return model.gpus ? { ...model, graph: withGpuBlocks(model.graph) } : model;
}

export async function openSizedModels(loaded: EngineModel, model: Described): Promise<SizedModels> {
  const { graph, task, preprocessing: settings } = model;
  const modality = modalityOf(task);
  const fullLength = (await modality.openFullLength?.(settings, graph)) ?? null;
  const reader = await modality.open({ settings, augment: [] });
  const { rowBytes } = reader;
  const defaultModel = sizedModel(loaded, model, {
    reader: fullLength?.sized(rowBytes).reader ?? reader,
    blockSize: blockSizeOf(graph),
    padsBlocks: true,
  });
  const opened = new Map<number, SizedModel>([[rowBytes, defaultModel]]);
  if (!fullLength) {
    const read = async (sample: Sample): Promise<FullLengthRow> => ({
      bytes: await defaultModel.reader.read(sample, null),
    });
    const readsPixels = !modality.canBeInline;
    return {
      usual: defaultModel,
      hasVariableSize: false,
      readsPixels,
      coarseSizes: [rowBytes],
      read,
      sized: () => defaultModel,
    };
  }
  return {
    usual: defaultModel,
    hasVariableSize: true,
    coarseSizes: fullLength.coarseSizes,
    read: fullLength.read,
    sized(rowBytes) {
      const found = opened.get(rowBytes);
      if (found) return found;
      const { graph, toInput, reader, blockSize: own } = fullLength.sized(rowBytes);
      const [tokens = 1] = inputShapeOf(graph);
      const blockSize = own ?? Math.max(1, Math.min(blockSizeOf(graph), Math.floor(largeTokensMax / tokens)));
      const resized = sizedModel(loaded.onGraph(graph, toInput), model, {
        reader,
        blockSize,
        padsBlocks: own !== undefined,
      });
      opened.set(rowBytes, resized);
      return resized;
    },
  };
}

function sizedModel(
  loaded: EngineModel,
  { task, loss }: Pick<Described, 'task' | 'loss'>,
  { reader, blockSize, padsBlocks }: Pick<SizedModel, 'reader' | 'blockSize' | 'padsBlocks'>,
): SizedModel {
  const trainable = outputWeights(loaded.graph);
  const opened = new Map<number, StageProgram>();
  return {
    reader,
    blockSize,
    padsBlocks,
    model: loaded,
    program(rows = blockSize) {
      const found =
        opened.get(rows) ?? loaded.stageProgram({ trainable, seed: 0, blockSize: rows, microBatch: 1, task, loss });
      opened.set(rows, found);
      return found;
    },
  };
}

/**
 * Names of the last layer's weights. The position of the boundary does not affect the output, and the boundary is
 * smallest just before the last layer with weights.
 */
function outputWeights({ layers }: Graph): string[] {
  const last = layers.findLast(({ weights }) => weights.some(({ role }) => role === 'kernel'));
  invariant(last !== undefined, 'a classifier has a layer with a kernel');
  return last.weights.map(({ name }) => name);
}
