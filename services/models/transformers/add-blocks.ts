// Adds standard transformer blocks (Vaswani et al., 2017): attention and an MLP, each with a residual connection. All
// layers of a block are named `block_N_…`, so that the block is unfrozen as a whole.

import type { Layer } from '@thaw/common/layers/layer.ts';
import type { PatchGrid } from '@thaw/common/layers/rope-3d.ts';
import { addLayer } from '@thaw/common/model/infer.ts';

/** Adds a layer to the backbone and returns its path. */
export type Add = (name: string, kind: string, inputs: readonly string[], config?: object) => string;

export function addingTo(layers: Map<string, Layer>): Add {
  return (name, kind, inputs, config = {}) =>
    addLayer(layers, { path: `backbone/${name}`, kind, config: { ...config }, inputs }).path;
}

export interface BlockSizes {
  readonly blocks: number;
  readonly heads: number;
  readonly width: number;
  /** Hidden size of the MLP. */
  readonly inner: number;
  readonly epsilon: number;
}

export interface BlockStyle {
  /** Pre-norm or post-norm. */
  readonly norms: 'before' | 'after';
  readonly activation: 'gelu' | 'gelu_tanh' | 'quick_gelu';
  /** Set for LayerScale: a learned per-channel factor on the attention and MLP outputs. */
  readonly isScaled?: true;
  /** Set for causal attention. */
  readonly causal?: true;
  /** Path of the token input, from which the padding mask is derived. */
  readonly text?: string;
  /** The clip's patch grid, set if attention uses 3D RoPE. */
  readonly grid?: PatchGrid;
}

/** Adds all blocks after the layer `first`. Returns the path of their last layer. */
export function addBlocks(add: Add, first: string, sizes: BlockSizes, style: BlockStyle): string {
  let x = first;
  for (let index = 0; index < sizes.blocks; index++) x = addBlock(add, `block_${index}_`, { x, sizes, style });
  return x;
}

interface Block {
  readonly x: string;
  readonly sizes: BlockSizes;
  readonly style: BlockStyle;
}

function addBlock(add: Add, name: string, { x, sizes, style }: Block): string {
  const { width, inner, heads, epsilon } = sizes;
  const norm = (when: BlockStyle['norms'], part: string, input: string): string =>
    style.norms === when ? add(name + part, 'LayerNormalization', [input], { epsilon }) : input;
  const dense = (part: string, input: string, units: number, activation = 'linear'): string =>
    add(name + part, 'Dense', [input], { units, activation });
  const scaled = (part: string, input: string): string => (style.isScaled ? add(name + part, 'Scale', [input]) : input);
  const attentionInput = norm('before', 'norm1', x);
  const parts = ['query', 'key', 'value'].map((part) => dense(part, attentionInput, width));
  const attentionOutput = add(
    `${name}attention`,
    'Attention',
    style.text === undefined ? parts : [...parts, style.text],
    {
      heads,
      ...(style.causal && { causal: true }),
      ...(style.grid && { grid: style.grid }),
    },
  );
  const attended = norm(
    'after',
    'norm1',
    add(`${name}add1`, 'Add', [x, scaled('scale1', dense('output', attentionOutput, width))]),
  );
  const mlpHidden = dense('mlp1', norm('before', 'norm2', attended), inner, style.activation);
  return norm(
    'after',
    'norm2',
    add(`${name}add2`, 'Add', [attended, scaled('scale2', dense('mlp2', mlpHidden, width))]),
  );
}
