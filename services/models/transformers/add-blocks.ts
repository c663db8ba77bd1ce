// Adds the blocks that all transformers here are made of (Vaswani et al., 2017): attention, then two matrices at each
// place, and the input of each is added to its output. All layers of a block are called `block_N_…`, so that one thaws
// as a whole.

import type { PatchGrid } from '@thaw/common/layers/rope-3d.ts';
import type { Layer } from '@thaw/common/model/graph.ts';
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
  /** Width between the two matrices that end a block. */
  readonly inner: number;
  readonly epsilon: number;
}

export interface BlockStyle {
  /** Whether a block normalises its input, or its output. */
  readonly norms: 'before' | 'after';
  readonly activation: 'gelu' | 'gelu_tanh' | 'quick_gelu';
  /** Set where a learned factor for each channel weighs what attention and the matrices add. */
  readonly isScaled?: true;
  /** Set where no place sees a later one. */
  readonly causal?: true;
  /** Path of a text whose empty places are hidden. */
  readonly text?: string;
  /** Set where attention learns from it where the patches of a clip lie. */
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
  const seen = norm('before', 'norm1', x);
  const parts = ['query', 'key', 'value'].map((part) => dense(part, seen, width));
  const mixed = add(`${name}attention`, 'Attention', style.text === undefined ? parts : [...parts, style.text], {
    heads,
    ...(style.causal && { causal: true }),
    ...(style.grid && { grid: style.grid }),
  });
  const attended = norm(
    'after',
    'norm1',
    add(`${name}add1`, 'Add', [x, scaled('scale1', dense('output', mixed, width))]),
  );
  const wide = dense('mlp1', norm('before', 'norm2', attended), inner, style.activation);
  return norm('after', 'norm2', add(`${name}add2`, 'Add', [attended, scaled('scale2', dense('mlp2', wide, width))]));
}
