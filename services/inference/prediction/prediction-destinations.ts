// Lists the files that `thaw predict` writes, for the check against its inputs.

import path from 'node:path';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { headOf } from '@thaw/datasets/formats/records/read-text.ts';
import { isUnedited } from '@thaw/datasets/own-outputs/output-marks.ts';
import { kindOf, mountedPath, withMount } from '@thaw/datasets/storage/mounts.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { isDevice } from '@thaw/terminal/command/local-paths.ts';
import type { Destination } from '@thaw/terminal/command/protect-inputs.ts';
import type { InferenceContext } from '../inference-context.ts';
import { isBucketAddress } from '../inputs/input-buckets.ts';
import type { InputPart } from '../inputs/input-parts.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { type LocalizationOptions, uniqueNames } from './localizer.ts';
import { segmentFiles } from './prediction-view.ts';
import { predictionsHeader } from './predictions-csv.ts';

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
  if (draw && modalityOf(task).windows) {
    const { table, page } = segmentFiles(draw);
    return [{ option: '--draw', writes: [table, page], isForeign: await isForeignTable(context, table) }];
  }
  return Object.entries({ '--draw': draw, '--masks': masks }).map(([option, folder]) => {
    const nameOf = uniqueNames();
    return { option, writes: folder ? samples.map(({ name }) => path.join(folder, nameOf(name))) : [] };
  });
}

async function isForeignTable({ world, buckets }: InferenceContext, name: string): Promise<boolean> {
  const local = path.resolve(world.cwd, name);
  if (!isBucketAddress(name)) return !isDevice(local) && Boolean(await fileSize(local)) && !(await isUnedited(local));
  const [bucket, file] = [await buckets.include(name), mountedPath(name)];
  const read = async () => kindOf(file) === 'file' && !predictionsHeader.test(String(await headOf(file)));
  return withMount(bucket.location, bucket, read);
}
