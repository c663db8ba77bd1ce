// Adds standard transformer blocks (Vaswani et al., 2017): attention and an MLP, each with a residual connection. All
// layers of a block are named `block_N_…`, so that the block is unfrozen as a whole.

import type { Add } from '@thaw/graph/infer.ts';
import type { PatchGrid } from '@thaw/graph/layers/rope-3d.ts';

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
  for (let index = 0; index < sizes.blocks; index++)
    x = addBlock((part, ...rest) => add(`block_${index}_${part}`, ...rest), x, sizes, style);
  return x;
}

function addBlock(add: Add, x: string, sizes: BlockSizes, style: BlockStyle): string {
  const { epsilon } = sizes;
  const norm = (when: BlockStyle['norms'], part: string, input: string): string =>
    style.norms === when ? add(part, 'LayerNormalization', [input], { epsilon }) : input;
  const scaled = (part: string, input: string): string => (style.isScaled ? add(part, 'Scale', [input]) : input);
  const config = { ...(style.causal && { causal: true }), ...(style.grid && { grid: style.grid }) };
  const attention = addAttention(add, norm('before', 'norm1', x), sizes, { config, text: style.text });
  const attended = norm('after', 'norm1', add('add1', 'Add', [x, scaled('scale1', attention)]));
  const mixed = addMlp(add, norm('before', 'norm2', attended), sizes, style.activation);
  return norm('after', 'norm2', add('add2', 'Add', [attended, scaled('scale2', mixed)]));
}

interface AttentionOptions {
  /** Further options of the Attention layer. */
  readonly config?: object;
  readonly text?: string | undefined;
}

/** Adds self-attention with its four projections. */
export function addAttention(
  add: Add,
  x: string,
  { width, heads }: BlockSizes,
  options: AttentionOptions = {},
): string {
  const { config, text } = options;
  const project = (part: string, input: string): string =>
    add(part, 'Dense', [input], { units: width, activation: 'linear' });
  const parts = ['query', 'key', 'value'].map((part) => project(part, x));
  return project(
    'output',
    add('attention', 'Attention', text === undefined ? parts : [...parts, text], { heads, ...config }),
  );
}

export function addMlp(
  add: Add,
  x: string,
  { width, inner }: BlockSizes,
  activation: BlockStyle['activation'],
): string {
  const hidden = add('mlp1', 'Dense', [x], { units: inner, activation });
  return add('mlp2', 'Dense', [hidden], { units: width, activation: 'linear' });
}

/** Adds a classifier if the model has labels. */
export function addPredictions(add: Add, features: string, { length: units }: readonly string[]): string {
  return units === 0 ? features : add('predictions', 'Dense', [features], { units, activation: 'softmax' });
}
