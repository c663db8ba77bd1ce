// The top-down path of a feature pyramid network (FPN; Lin et al., CVPR 2017), which merges the backbone's feature maps
// into one with a stride of 4. It uses only standard Keras layers, so it needs no kernel or export rule of its own.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { addLayer } from './infer.ts';
import type { Layer } from './layers/layer.ts';
import { cutPointsOf } from './stages/blocks.ts';

/** A feature map of level n has a stride of about 2^n. */
const outputLevel = 2;

interface PyramidOptions {
  /** The prefix of the new layers' paths. */
  readonly path: string;
  readonly filters: number;
}

type Add = (name: string, kind: string, config: Layer['config'], inputs: readonly Layer[]) => Layer;

/**
 * Adds the pyramid on `top`, its coarsest feature map, and returns the path of the output. `layers` starts with the
 * model's input. A level that the backbone lacks, as in a vision transformer, is only upsampled. Throws HeadMismatch.
 */
export function addFeaturePyramid(layers: Map<string, Layer>, top: Layer, { path, filters }: PyramidOptions): string {
  const backbone = [...layers.values()];
  const image = backbone[0] as Layer;
  const topLevel = levelOf(top, image);
  if (topLevel === null) {
    const found = `found an input of shape [${top.outputShape}]`;
    throw new ThawError('HeadMismatch', `${path} (FPN): ${found}; expected an image's [height, width, channels]`);
  }
  // A zero-padded map has border cells that do not correspond to the image.
  const maps = cutPointsOf({ layers: backbone })
    .map((cut) => layers.get(cut) as Layer)
    .filter(({ kind }) => !kind.startsWith('ZeroPadding'));
  const addAt =
    (level: number): Add =>
    (name, kind, config, inputs) =>
      addLayer(layers, { path: `${path}_p${level}_${name}`, kind, config, inputs: inputs.map((input) => input.path) });
  // `top` must be connected first: exports take the input of the head's first layer as the end of the backbone.
  let merged = lateral(addAt(topLevel), top, filters);
  for (let level = topLevel - 1; level >= outputLevel; level--) {
    const add = addAt(level);
    const map = maps.findLast((layer) => levelOf(layer, image) === level);
    merged = upsampled(add, merged);
    if (map) merged = add('sum', 'Add', {}, [resized(add, merged, map), lateral(add, map, filters)]);
  }
  return merged.path;
}

/** Returns null unless the layer outputs a feature map with about the same stride along both axes. */
function levelOf({ outputShape }: Layer, { outputShape: imageShape }: Layer): number | null {
  if (outputShape.length !== 3 || imageShape.length !== 3) return null;
  const [vertical = 0, horizontal = 0] = [0, 1].map((axis) =>
    Math.log2((imageShape[axis] as number) / (outputShape[axis] as number)),
  );
  return Math.abs(vertical - horizontal) < 1 ? Math.round((vertical + horizontal) / 2) : null;
}

/** Projects a feature map to the pyramid's width. Normalization gives the levels the same scale. */
function lateral(add: Add, map: Layer, filters: number): Layer {
  const projected = add('lateral', 'Conv2D', { filters, kernel_size: [1, 1], padding: 'same', use_bias: false }, [map]);
  return add('norm', 'BatchNormalization', { axis: -1, momentum: 0.9, epsilon: 1e-5 }, [projected]);
}

/** Nearest-neighbor upsampling by 2: repeats each cell, then each row. */
function upsampled(add: Add, map: Layer): Layer {
  const [height = 0, width = 0, channels = 0] = map.outputShape;
  const cells = add('repeat_cells', 'Concatenate', { axis: -1 }, [map, map]);
  const rows = add('rows', 'Reshape', { target_shape: [height, 1, 2 * width * channels] }, [cells]);
  const repeated = add('repeat_rows', 'Concatenate', { axis: -1 }, [rows, rows]);
  return add('upsampled', 'Reshape', { target_shape: [2 * height, 2 * width, channels] }, [repeated]);
}

/** Crops or pads a map to the size of `like`. The sizes differ if the backbone rounds them or has no padding. */
function resized(add: Add, map: Layer, like: Layer): Layer {
  const excess = (of: Layer, over: Layer): number[][] =>
    [0, 1].map((axis) => {
      const cells = Math.max(0, (of.outputShape[axis] as number) - (over.outputShape[axis] as number));
      return [Math.floor(cells / 2), Math.ceil(cells / 2)];
    });
  const [cropping, padding] = [excess(map, like), excess(like, map)];
  const cropped = cropping.flat().some(Boolean) ? add('crop', 'Cropping2D', { cropping }, [map]) : map;
  return padding.flat().some(Boolean) ? add('pad', 'ZeroPadding2D', { padding }, [cropped]) : cropped;
}
