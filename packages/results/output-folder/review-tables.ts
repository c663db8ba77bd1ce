// The review tables in an output folder. A table belongs to the user once it is edited, and Thaw then neither replaces nor
// deletes it. Later tables are numbered: label-review-2.csv.

import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { isUnedited } from '../output-marks.ts';
import { resultFiles } from '../result-files.ts';

const stem = path.basename(resultFiles('').labelReview, '.csv');
const tableName = new RegExp(String.raw`^${stem}(-\d+)?\.csv$`);

export async function correctedTables(out: string): Promise<string[]> {
  const corrected: string[] = [];
  for (const file of await tablesIn(out)) if (!(await isUnedited(file))) corrected.push(file);
  return corrected;
}

/** Removes the unedited tables of earlier runs, except the job's own dataset. Returns the path for a new table. */
export async function clearTables(out: string, dataSource: string): Promise<string> {
  for (const file of await tablesIn(out))
    if (path.basename(file) !== path.basename(dataSource.replace(/^file:/, '')) && (await isUnedited(file)))
      await rm(file);
  let file = resultFiles(out).labelReview;
  for (let number = 2; await pathExists(file); number++) file = path.join(out, `${stem}-${number}.csv`);
  return file;
}

async function tablesIn(out: string): Promise<string[]> {
  const names = await readdir(out).catch(() => []);
  return names.filter((name) => tableName.test(name)).map((name) => path.join(out, name));
}
