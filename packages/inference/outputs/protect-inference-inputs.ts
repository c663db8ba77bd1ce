// Collects the inputs of an inference command, and checks its destinations against them.

import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { mountedAddress } from '@thaw/datasets/storage/mounts.ts';
import { type Destination, protectInputs } from '@thaw/terminal/command/protect-inputs.ts';
import type { InferenceContext } from '../inference-context.ts';
import { fromStdin } from '../inputs/named-file.ts';
import { modelLayouts } from '../model/open-trained-model.ts';

export interface InputArguments {
  readonly model: string;
  readonly names: readonly string[];
}

/** Covers the arguments, and the files that the command has listed so far. Throws OutputConflict. */
export async function protectInferenceInputs(
  { world, listedFiles }: InferenceContext,
  destinations: readonly Destination[],
  { model, names }: InputArguments,
): Promise<void> {
  function* inputs(): Generator<string> {
    for (const name of names.length > 0 ? names : [fromStdin]) yield name === fromStdin ? '/dev/stdin' : name;
    for (const file of modelLayouts('').flatMap((files) => Object.values(files)))
      yield isBucketAddress(model) ? `${model}/${file}` : path.join(model, file);
    for (const file of listedFiles) yield mountedAddress(file);
  }
  for (const destination of destinations) await protectInputs(world, destination, inputs());
}
