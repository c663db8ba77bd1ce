// VideoMAE (Tong et al., 2022): a ViT for video. Exports keep Thaw's weight names, because the tensors that are added
// on import, mainly the position embeddings, are not removed again.

import type { Graph } from '@thaw/graph/graph.ts';
import { z } from 'zod';
import { count, encoderFacts, patchEncoder } from '../config-fields.ts';
import type { ClipFacts, ClipFamily } from '../family.ts';
import { originName } from '../tensor-names.ts';
import { vit } from './vit.ts';

export const videomae: ClipFamily = {
  type: 'videomae',
  title: 'VideoMAE',
  // Decoder settings are ignored: only pretraining uses the decoder.
  config: z
    .object({
      ...patchEncoder,
      intermediate_size: count.default(3072),
      image_size: count.default(224),
      num_frames: count.default(16),
      patch_size: count.default(16),
      tubelet_size: count.default(2),
      use_mean_pooling: z.boolean().default(true),
    })
    .transform(({ use_mean_pooling: isPooled, ...config }) => {
      const { labels, ...facts } = encoderFacts(config, config.intermediate_size);
      return {
        ...facts,
        labels: isPooled ? labels : [],
        patch: config.patch_size,
        tubelet: config.tubelet_size,
        usualSize: { frames: config.num_frames, side: config.image_size },
        hasAbsolutePositions: true,
        isNormed: !isPooled,
      };
    }),
  names: {
    ...vit.names,
    backbone: 'videomae.',
    classifier: { mean_norm: 'fc_norm', predictions: 'classifier' },
  },
  // It was trained on consecutive frames.
  usual: { preprocessing: { sampling: 'dense' } },

  /**
   * Adds the tensors that files omit: sinusoidal position embeddings (Vaswani et al., 2017) and, in older files, the
   * key bias, which is zero.
   */
  fold(tensors, facts: ClipFacts, graph) {
    for (const { name, shape } of graph.layers.flatMap(({ weights }) => weights)) {
      const storedName = originName(facts, name) ?? name;
      if (tensors.has(storedName)) continue;
      const legacyBias = tensors.get(storedName.replace(/\.(q|v)\w+\.bias$/, '.$1_bias'));
      if (legacyBias) tensors.set(storedName, legacyBias);
      else if (name.endsWith('_key/bias')) tensors.set(storedName, { shape, data: new Float32Array(facts.width) });
      else if (name === 'backbone/places/embeddings')
        tensors.set(storedName, { shape, data: sinusoidalPositions(graph, facts) });
    }
  },
};

/** Computes the position embeddings. At another clip size, each patch gets the nearest pretraining position. */
function sinusoidalPositions(graph: Graph, { usualSize, tubelet, patch }: ClipFacts): Float32Array {
  const [frames = 0, rows = 0, columns = 0, width = 0] =
    graph.layers.find(({ kind }) => kind === 'Conv3D')?.outputShape ?? [];
  const [depth, side] = [Math.floor(usualSize.frames / tubelet), Math.floor(usualSize.side / patch)];
  const nearestPosition = (position: number, count: number, trained: number): number =>
    Math.floor(((position + 0.5) * trained) / count);
  const data = new Float32Array(frames * rows * columns * width);
  for (let i = 0; i < data.length; i++) {
    const [patchNumber, channel] = [Math.floor(i / width), i % width];
    const frame = nearestPosition(Math.floor(patchNumber / (rows * columns)), frames, depth);
    const row = nearestPosition(Math.floor(patchNumber / columns) % rows, rows, side);
    const position = (frame * side + row) * side + nearestPosition(patchNumber % columns, columns, side);
    const angle = position / 10_000 ** ((2 * Math.floor(channel / 2)) / width);
    data[i] = channel % 2 === 0 ? Math.sin(angle) : Math.cos(angle);
  }
  return data;
}
