// Writes detected action segments to a folder, as a video player page and a CSV file.

import path from 'node:path';
import { writeFileWhole } from '@thaw/common/system/write-file.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { momentsPage } from '@thaw/pages/actions/moments-page.ts';
import { type AnsweredVideo, momentsCsv, pathFrom } from './moments-csv.ts';
import type { Result } from './open-result.ts';

const doing = 'writing the action segments';

/** Writes both files, and returns the page's path. Throws StorageFailed. */
export async function writeMoments(
  folder: string,
  videos: readonly AnsweredVideo[],
  { name, task }: Pick<Result, 'name' | 'task'>,
): Promise<string> {
  const { secondsOf } = modalityOf(task);
  const shown = await Promise.all(
    videos.map(async (video) => {
      const seconds = (await secondsOf?.(video.file)) ?? null;
      return { video: { name: video.name, path: pathFrom(folder, video), seconds }, moments: video.moments };
    }),
  );
  const page = path.join(folder, 'moments.html');
  await writeFileWhole(path.join(folder, 'moments.csv'), momentsCsv(videos, folder), doing);
  await writeFileWhole(page, momentsPage(name, shown), doing);
  return page;
}
