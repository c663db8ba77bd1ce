// Writes a model as a `.keras` archive of Keras 3: metadata.json, config.json, and model.weights.h5, in which the n-th
// layer of a class has the group `layers/conv2d_n`. Nothing in the archive is compressed, as in Keras' own.

import { createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { temporarySuffix } from '@thaw/common/system/write-file.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import yazl from 'yazl';
import { type GroupWriter, writeHdf5File } from './hdf5-file.ts';
import { inKerasLayers } from './in-keras-layers.ts';
import { kerasOrder } from './keras-order.ts';
import { autoName } from './stored-layer.ts';
import { keras3Topology } from './topology.ts';
import { arraysOf, type KerasModelContent } from './write-h5.ts';

/** The version of Keras whose format is written. */
const kerasVersion = '3.15.1';

/** Writes the archive to `file`. The weights go through a temporary file next to it. */
export async function writeKerasArchive(file: string, content: KerasModelContent, savedAt: Date): Promise<void> {
  const { weights, metadata } = content;
  const graph = inKerasLayers(content.graph);
  const weightsFile = `${file}.weights${temporarySuffix}`;
  try {
    await writeWeights(weightsFile, graph, weights);
    const archive = new yazl.ZipFile();
    const options = { mtime: savedAt, compress: false };
    const addJson = (name: string, content: object): void =>
      archive.addBuffer(Buffer.from(JSON.stringify(content)), name, options);
    addJson('metadata.json', { keras_version: kerasVersion, date_saved: dateText(savedAt), thaw: metadata });
    addJson('config.json', keras3Topology(graph));
    archive.addFile(weightsFile, 'model.weights.h5', options);
    archive.end();
    const failed = new Promise<never>((_, reject) => archive.once('error', reject));
    await Promise.race([pipeline(archive.outputStream, createWriteStream(file)), failed]);
  } finally {
    await rm(weightsFile, { force: true });
  }
}

function writeWeights(file: string, graph: Graph, weights: Weights): Promise<void> {
  return writeHdf5File(file, (root) => {
    root.group('vars').text('name', 'thaw');
    const layers = root.group('layers');
    const counts = new Map<string, number>();
    for (const layer of kerasOrder(graph)) writeLayer(layers.group(autoName(counts, layer.kind)), layer, weights);
  });
}

function writeLayer(group: GroupWriter, layer: Layer, weights: Weights): void {
  const vars = group.group('vars');
  vars.text('name', kerasName(layer.path));
  const arrays = arraysOf(layer, weights);
  for (const [index, [, tensor]] of arrays.entries()) vars.array(String(index), tensor);
  if (layer.kind === 'Normalization' && arrays.length > 0) vars.count(String(arrays.length), 0);
}

/** A time in Keras' form: 2026-01-31@23:59:59. */
function dateText(date: Date): string {
  return date.toISOString().slice(0, 19).replace('T', '@');
}
