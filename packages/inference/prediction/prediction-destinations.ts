// Lists the files that `thaw predict` writes, for the check against its inputs.

import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { mountedPath } from '@thaw/datasets/storage/mounts.ts';
import { isUnedited } from '@thaw/results/output-marks.ts';
import { isDevice } from '@thaw/terminal/command/local-paths.ts';
import type { Destination } from '@thaw/terminal/command/protect-inputs.ts';
import type { InferenceContext } from '../inference-context.ts';
import type { InputPart } from '../inputs/input-parts.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { drawsSegments, type LocalizationOptions, uniqueNames } from './localizer.ts';
import { segmentFiles } from './prediction-view.ts';

/** Appended to the name of a part's CSV file for the list of its unreadable samples. */
export const errorsSuffix = '.errors.jsonl';

export async function csvDestinations(
  context: InferenceContext,
  csv: string | undefined,
  part: InputPart | undefined,
): Promise<Destination[]> {
  if (csv === undefined) return [];
  const option = '--csv';
  return [
    { option, writes: [csv], isForeign: await isForeignTable(context, csv) },
    { option, writes: part ? [csv + errorsSuffix] : [] },
  ];
}

/** The files in the folders of --draw and --masks. */
export async function drawingDestinations(
  context: InferenceContext,
  { task }: TrainedModel,
  { draw, masks }: LocalizationOptions,
  samples: readonly NamedFile[],
): Promise<Destination[]> {
  if (draw && drawsSegments(task)) {
    const { table, page } = segmentFiles(draw);
    return [{ option: '--draw', writes: [table, page], isForeign: await isForeignTable(context, table) }];
  }
  return Object.entries({ '--draw': draw, '--masks': masks }).map(([option, folder]) => {
    const nameOf = uniqueNames();
    return { option, writes: folder ? samples.map(({ name }) => path.join(folder, nameOf(name))) : [] };
  });
}

async function isForeignTable(context: InferenceContext, name: string): Promise<boolean> {
  const local = path.resolve(context.world.cwd, name);
  if (!isBucketAddress(name)) return !isDevice(local) && Boolean(await fileSize(local)) && !(await isUnedited(local));
  const bytes = (await context.buckets.include(name)).sampleAt(mountedPath(name))?.bytes;
  // Imported lazily, so that local files are read sooner.
  const { isUneditedObject } = await import('../outputs/bucket-output.ts');
  return Boolean(bytes) && !(await isUneditedObject(context, name, '--csv'));
}
