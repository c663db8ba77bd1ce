// Builds datasets of tables and stand-in media files, which are listed and hashed but never decoded.

import type { TestContext } from 'node:test';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { type GuessedJob, guessJob } from '../guessing/guess-job.ts';
import type { DatasetFiles } from './index-files.ts';

export function range(length: number): number[] {
  return Array.from({ length }, (_, i) => i);
}

/** Each file contains its own path, so that none is a duplicate. */
export function mediaFiles(paths: readonly string[]): Record<string, string> {
  return Object.fromEntries(paths.map((file) => [file, file]));
}

export function csv(header: string, rows: readonly (readonly unknown[])[]): string {
  return [header, ...rows.map((cells) => cells.join(',')), ''].join('\n');
}

/** Returns the class of each file, in all splits. */
export function labelsByFile({ classes, sets }: DataManifest): Record<string, string | undefined> {
  return Object.fromEntries(
    Object.values(sets).flatMap(({ paths, labels }) =>
      [...paths].map((file, i) => [file, classes[labels[i] as number]]),
    ),
  );
}

/** Guesses the job for a folder with these files. */
export async function guessFiles(
  context: TestContext,
  files: DatasetFiles,
  task?: TaskName,
  columns?: ColumnNames,
): Promise<GuessedJob> {
  const folder = await folderWith(context, files);
  return guessJob(folder, task, columns);
}
