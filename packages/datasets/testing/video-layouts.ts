// Every layout of a video dataset, as files. The storage contract test reads each from a disk and from a bucket.

import type { TaskName } from '@thaw/common/task-names.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import type { DatasetFiles } from './index-files.ts';
import { csv, range } from './media-files.ts';
import { hubParquet, recordFiles } from './record-files.ts';

export interface VideoLayout {
  readonly files: DatasetFiles;
  /** The number of samples, and whether they have time ranges. */
  readonly samples: number;
  readonly hasTimeRanges?: true;
  /** Default: video classification of the whole folder. */
  readonly task?: TaskName;
  readonly source?: string;
}

const labelOf = (i: number): string => (i % 2 ? 'wave' : 'clap');
const padded = (seconds: number): string => String(seconds).padStart(6, '0');
const ids = range(24);
const takes = range(12);

/** `video` is an MP4 file of at least 8 seconds. `address` is the URL of the folder that will have all layouts. */
export function videoLayouts(video: Buffer, address: string): Readonly<Record<string, VideoLayout>> {
  /** A `free` box makes each file's content differ. */
  const distinct = (name: string): Buffer => Buffer.concat([video, Buffer.from(`\0\0\0Pfree${name.padEnd(72)}`)]);
  const videos = (paths: readonly string[]): DatasetFiles =>
    Object.fromEntries(paths.map((one) => [one, distinct(one)]));
  const inClasses = ids.map((i) => `${labelOf(i)}/${i >> 1}.mp4`);
  const listing = (pathOf: (file: string, i: number) => string): VideoLayout => ({
    files: {
      ...videos(inClasses),
      'list.csv': csv(
        'path,label',
        inClasses.map((one, i) => [pathOf(one, i), labelOf(i)]),
      ),
    },
    source: 'list.csv',
    samples: 24,
  });
  const members = (from: number) =>
    Object.fromEntries(
      range(8).flatMap((i) => [
        [`${from + i}.mp4`, distinct(`${from + i}`)],
        [`${from + i}.cls`, `${i % 2}`],
      ]),
    );
  return {
    'class-folders': { files: videos(inClasses), samples: 24 },
    'split-folders': {
      files: videos(inClasses.map((one, i) => `${['train', 'val', 'test'][(i >> 1) % 3]}/${one}`)),
      samples: 24,
    },
    'relative-paths': listing((one) => one),
    'windows-paths': listing((one) => `C:\\clips\\${one.replace('/', '\\')}`),
    'paths-of-another-machine': listing((one) => `/mnt/old/clips/${one}`),
    addresses: listing((one) => `${address}/addresses/${one}`),
    'some-addresses': listing((one, i) => (i % 4 ? one : `${address}/some-addresses/${one}`)),
    'frame-folders': {
      files: Object.fromEntries(
        ids.flatMap((i) => range(4).map((k) => [`${labelOf(i)}/take${i}/img_0000${k}.jpg`, `${i} ${k}`])),
      ),
      samples: 24,
    },
    tars: {
      files: {
        'train-0.tar': tarFile(members(0)),
        'val-0.tar': tarFile(members(8)),
        'test-0.tar': tarFile(members(16)),
        'classes.txt': 'clap\nwave\n',
      },
      samples: 24,
    },
    'embedded-parquet': {
      files: {
        'data/train.parquet': hubParquet(
          ids.map((i) => ({ video: { bytes: distinct(`${i}`), path: `${i}.mp4` }, label: labelOf(i) })),
        ),
      },
      samples: 24,
    },
    ...joinedLayouts(videos),
    ...timedLayouts(videos),
  };
}

type Videos = (paths: readonly string[]) => DatasetFiles;

function joinedLayouts(videos: Videos): Record<string, VideoLayout> {
  const splitOf = (i: number): string => ['train', 'train', 'val', 'test'][(i >> 1) % 4] as string;
  const kinetics = {
    ...videos(ids.map((i) => `${splitOf(i)}/-id_${i}_${padded(30 * i)}_${padded(30 * i + 10)}.mp4`)),
    ...Object.fromEntries(
      ['train', 'val', 'test'].map((split) => {
        const rows = ids.filter((i) => splitOf(i) === split).map((i) => [labelOf(i), `-id_${i}`, 30 * i, 30 * i + 10]);
        return [`annotations/${split}.csv`, csv('label,youtube_id,time_start,time_end', rows)];
      }),
    ),
  };
  const ucf = ids.map((i) => `${labelOf(i)}/v_${labelOf(i)}_g${String(i).padStart(2, '0')}_c01.mp4`);
  return {
    kinetics: { files: kinetics, samples: 24 },
    'one-table-of-kinetics': { files: kinetics, source: 'annotations/train.csv', samples: 12 },
    'split-lists': {
      files: {
        ...videos(ucf.map((one) => `UCF-101/${one}`)),
        'lists/trainlist01.txt': ucf
          .slice(6)
          .map((one, i) => `${one} ${1 + (i % 2)}`)
          .join('\r\n'),
        'lists/testlist01.txt': ucf.slice(0, 6).join('\r\n'),
        'lists/classInd.txt': '1 clap\r\n2 wave\r\n',
      },
      samples: 24,
    },
    parquet: {
      files: {
        ...videos(ids.map((i) => `clips/${i}.mp4`)),
        'list.parquet': recordFiles.parquet(ids.map((i) => ({ path: `clips/${i}.mp4`, label: labelOf(i) }))),
      },
      source: 'list.parquet',
      samples: 24,
    },
    tags: {
      files: {
        ...videos(ids.map((i) => `${i}.mp4`)),
        'list.csv': csv(
          'path,labels',
          ids.map((i) => [`${i}.mp4`, i % 3 ? labelOf(i) : 'clap|wave']),
        ),
      },
      task: 'videoTagging',
      samples: 24,
    },
  };
}

function timedLayouts(videos: Videos): Record<string, VideoLayout> {
  const files = videos(takes.map((i) => `videos/take${i}.mp4`));
  const segments = csv(
    'video,label,start,end',
    takes.flatMap((i) => [
      [`take${i}`, 'clap', 1, 3],
      [`take${i}`, 'wave', 4.5, 7],
    ]),
  );
  const annotations = [
    { segment: [1, 3], label: 'clap' },
    { segment: [4.5, 7], label: 'wave' },
  ];
  const database = Object.fromEntries(takes.map((i) => [`take${i}`, { annotations }]));
  const actions = { task: 'actionDetection', samples: 12, hasTimeRanges: true } as const;
  return {
    'several-ranges-per-video': { files: { ...files, 'list.csv': segments }, samples: 24, hasTimeRanges: true },
    'one-range-per-video': {
      files: {
        ...files,
        'list.csv': csv(
          'path,label,start_time,end_time',
          takes.map((i) => [`videos/take${i}.mp4`, labelOf(i), 2, 5]),
        ),
      },
      source: 'list.csv',
      samples: 12,
      hasTimeRanges: true,
    },
    'action-table': { ...actions, files: { ...files, 'list.csv': segments }, source: 'list.csv' },
    activitynet: { ...actions, files: { ...files, 'truth.json': JSON.stringify({ database }) }, source: 'truth.json' },
  };
}
