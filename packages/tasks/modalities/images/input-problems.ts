// Validates constraints between the image fields of a job file.

import type { Problem } from '@thaw/common/schema/problem.ts';
import { smallestImage } from '@thaw/graph/builtin-models.ts';
import type { SampleSpec } from '../modality.ts';
import type { ChosenAugmentation, ImageInput } from './input-fields.ts';

type ImageSpec = SampleSpec<ImageInput, ChosenAugmentation>;

export function imageProblems({ source, input, augment }: ImageSpec): Problem[] {
  return [...augmentProblems(augment), ...valueProblems(input), ...sizeProblems(input, source)];
}

function augmentProblems(augment: ImageSpec['augment']): Problem[] {
  const path = ['spec', 'data', 'augment'];
  const problems: Problem[] = [];
  const crops = [...augment.entries()].filter(([, { crop }]) => crop !== undefined);
  for (const [index] of crops.slice(1)) {
    problems.push({ path: [...path, index], message: 'found a second crop; expected at most one' });
  }
  for (const [index, { crop }] of crops) {
    for (const key of ['area', 'aspect'] as const) {
      const [low = 0, high = 0] = crop?.[key] ?? [];
      if (low <= high) continue;
      problems.push({
        path: [...path, index, 'crop', key],
        message: `found ${low} before ${high}; expected the smaller first`,
      });
    }
  }
  return problems;
}

const inputPath = ['spec', 'model', 'input'];

function valueProblems({ preset, range, mean, std, channels }: ImageInput): Problem[] {
  const problems: Problem[] = [];
  if (preset && (range ?? mean ?? std ?? channels)) {
    problems.push({
      path: [...inputPath, 'preset'],
      message: 'found a preset together with range, mean, std or channels; expected one or the other',
    });
  }
  const [low = 0, high = 255] = range ?? [];
  if (low >= high) {
    const message = `found ${low} to ${high}; expected [minimum, maximum], the values that pixels 0 and 255 map to`;
    problems.push({ path: [...inputPath, 'range'], message });
  }
  return problems;
}

function sizeProblems(input: ImageInput, source: string): Problem[] {
  const problems: Problem[] = [];
  if (input.size && (input.height ?? input.width)) {
    problems.push({
      path: [...inputPath, 'size'],
      message: 'found size together with height or width; expected one or the other',
    });
  }
  if ((input.height === undefined) !== (input.width === undefined)) {
    problems.push({ path: inputPath, message: 'found only one of height and width; expected both' });
  }
  const sizeMin = smallestImage(source);
  for (const key of ['size', 'height', 'width'] as const) {
    const size = input[key];
    if (sizeMin === undefined || size === undefined || size >= sizeMin) continue;
    const message = `found ${size}; expected at least ${sizeMin}, the minimum input size of ${source}`;
    problems.push({ path: [...inputPath, key], message });
  }
  return problems;
}
