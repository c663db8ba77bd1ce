// Writes detected action segments to a folder, as a video player page and a CSV file.

import path from 'node:path';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import { segmentsPage } from '@thaw/pages/actions/segments-page.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { fileOrRange } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { pathFrom, segmentsCsv, type VideoPrediction } from './segments-csv.ts';

const activity = 'writing the action segments';

/** Writes both files, and returns the page's path. Throws StorageFailed. */
export async function writeSegments(
  folder: string,
  videos: readonly VideoPrediction[],
  { name, task }: Pick<TrainedModel, 'name' | 'task'>,
): Promise<string> {
  const { secondsOf } = modalityOf(task);
  const shown = await Promise.all(
    videos.map(async (video) => {
      const seconds = isMountedPath(video.file) ? null : ((await secondsOf?.(fileOrRange(video))) ?? null);
      return { video: { name: video.name, path: pathFrom(folder, video), seconds }, moments: video.moments };
    }),
  );
  const page = path.join(folder, 'moments.html');
  await writeFileAtomic(path.join(folder, 'moments.csv'), segmentsCsv(videos, folder), activity);
  await writeFileAtomic(page, segmentsPage(name, shown), activity);
  return page;
}
