// Test support: reads all annotated images of a dataset.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { type Annotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import sharp from 'sharp';
import { listSamplesAt } from '../../../list-samples.ts';
import type { ListedSample } from '../../../sample-list.ts';
import type { AnnotationType } from '../listed-image.ts';

interface LoadedImages {
  readonly taken: readonly (Pick<ListedSample, 'id' | 'set' | 'group'> & { readonly regions: Annotations })[];
  /** Class names by index. */
  readonly names: readonly string[];
  readonly warnings: readonly string[];
  readonly missing: readonly string[];
}

export async function loadImages(location: string, labels: AnnotationType = 'boxes'): Promise<LoadedImages> {
  const options = { of: imageModality, labels };
  const { samples, column, warnings } = await listSamplesAt(location, 'spec.data.source', options);
  const taken = samples.map((sample) => ({ ...sample, regions: unpackAnnotations(sample.regions as Uint8Array) }));
  return { taken, names: column.annotationClasses, warnings, missing: column.missing };
}

/** A line for each object, such as `a.jpg cat 1 2 30 40`, with a `~` for one that is ignored. */
export function boxLines({ taken, names }: LoadedImages): string[] {
  return taken.flatMap(({ id, regions }) => {
    if (regions.kind !== 'boxes') throw new Error('expected boxes');
    return regions.boxes.map(({ label, edges, isIgnored }) => {
      const coordinates = edges.map((edge) => Math.round(edge * 100) / 100);
      return `${id} ${isIgnored ? '~' : ''}${names[label]} ${coordinates.join(' ')}`;
    });
  });
}

/** Returns one line per mask row, with the first letter of each pixel's class, or `?` for an unlabeled pixel. */
export function maskLines({ taken, names }: LoadedImages, index = 0): string[] {
  const regions = taken[index]?.regions;
  if (regions?.kind !== 'mask') throw new Error('expected a mask');
  const { width, height, classes } = regions.mask;
  const letters = Array.from(classes, (label) => names[label]?.[0] ?? '?');
  return Array.from({ length: height }, (_, y) => letters.slice(y * width, (y + 1) * width).join(''));
}

/** Returns a gray JPEG of this size. */
export async function photograph({ width, height }: SampleSize, orientation = 1): Promise<Buffer> {
  const gray = { create: { width, height, channels: 3, background: '#808080' } } as const;
  return sharp(gray).withMetadata({ orientation }).jpeg().toBuffer();
}
