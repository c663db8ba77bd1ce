// Recognizes video frames among the images of class folders, so that the frames of one video stay in one split. Photos
// are often numbered too, so this needs stronger evidence than a video task does to read a folder of frames.

import path from 'node:path';
import { type FrameName, framesAmong, parseFrameName } from '@thaw/common/data/frames/frame-names.ts';
import { SampleList } from '../../sample-list.ts';
import { noGrouping } from '../../splits/likely-groups.ts';
import { parentOf } from '../shared/path-parts.ts';
import { foldersIn } from './frame-folders.ts';

/** Minimum number of frames of a video. */
const framesMin = 4;
/** Minimum number of sequences per class for a warning. Fewer are usually cameras or batches of photos. */
const sequencesMin = 5;
/** Minimum fraction of a dataset's images that must be frames. */
const frameFractionMin = 0.9;

/** Returns the samples with their videos as likely groups, if they are frames. `root` is the dataset's folder. */
export function withFrameGroups(samples: SampleList, root: string): SampleList {
  const videoOf = hasVideoFolders(samples) ? parentOf : haveFrameNames(samples) ? videoInName : null;
  if (!videoOf) return samples;
  const grouped = new SampleList(root);
  for (const sample of samples) {
    const { id, set } = sample;
    // A video's frames can be in several split folders, whereas each split may number its video folders from 1.
    const name = set && videoOf === videoInName ? id.slice(id.indexOf('/') + 1) : id;
    grouped.push({ ...sample, likelyGroup: videoOf(name) ?? id });
  }
  grouped.likelyGroupSource = `of frames from the same video (based on names such as "${samples.ids.at(0)}")`;
  return grouped;
}

/** Whether the samples of class folders are frames in one subfolder per video. */
export function hasVideoFolders(samples: SampleList): boolean {
  return areInVideoFolders(samples.ids, samples.at(0)?.set ? 2 : 1);
}

/**
 * Whether nearly all images are in folders that each hold a whole video and have siblings. Most of the folders' names
 * must contain a digit, which tells ids from subcategories. `depth` is the minimum number of folders above a video's.
 */
export function areInVideoFolders(images: Iterable<string>, depth: number): boolean {
  const parents = new Set<string>();
  const count = { images: 0, frames: 0, videos: 0, ids: 0 };
  for (const { folder, names } of foldersIn(images)) {
    count.images += names.length;
    const name = path.posix.basename(folder);
    if (folder.split('/').length - 2 < depth || !isWholeVideo(framesAmong(names), name)) continue;
    count.frames += names.length;
    count.videos += 1;
    count.ids += Number(/\d/.test(name));
    parents.add(path.posix.dirname(folder));
  }
  const haveSiblings = count.videos >= 2 * parents.size;
  return count.frames >= frameFractionMin * count.images && haveSiblings && 2 * count.ids > count.videos;
}

/** Whether frames are named as extractors name them: `00001`, `img_00001` or `VIDEO_1`, in even steps from the start. */
function isWholeVideo(frames: readonly FrameName[], video: string): boolean {
  const [first, second] = frames;
  if (!first || !second || frames.length < framesMin) return false;
  const prefix = first.pattern.slice(0, first.pattern.lastIndexOf('*'));
  if (!/^[a-z]*[ _-]?$|frame/i.test(prefix) && !prefix.startsWith(video)) return false;
  const step = second.number - first.number;
  return first.number <= step && frames.at(-1)?.number === first.number + step * (frames.length - 1);
}

/**
 * Warns if the images are not grouped, although each class consists of several numbered sequences. Such names do not
 * prove that they are frames.
 */
export function sequenceWarnings(samples: SampleList): string[] {
  if (samples.likelyGroupSource !== undefined || samples.at(0)?.set !== undefined) return [];
  const count = { sequences: 0, frames: 0 };
  for (const { names } of foldersIn(samples.ids)) {
    const lengths = new Map<string | undefined, number>();
    for (const pattern of names.map((name) => parseFrameName(name)?.pattern))
      lengths.set(pattern, (lengths.get(pattern) ?? 0) + 1);
    for (const [pattern, length] of lengths) {
      if (pattern === undefined || length < framesMin) continue;
      count.sequences += 1;
      count.frames += length;
    }
  }
  if (count.frames < frameFractionMin * samples.length || count.sequences < sequencesMin * samples.labels.length)
    return [];
  return [
    `the images are ${count.sequences} numbered sequences, such as that of ${samples.ids.at(0)}; if they are frames of ` +
      'videos, splitting them inflates the metrics: use one subfolder per video with task: videoClassification, or a ' +
      `table with a group column; otherwise set data.split.group: ${noGrouping}`,
  ];
}

function haveFrameNames({ ids }: SampleList): boolean {
  let frames = 0;
  for (const id of ids) if (videoInName(id) !== undefined) frames += 1;
  return frames > 0 && frames >= frameFractionMin * ids.length;
}

/** Returns the video in a name such as `wave/take1_frame_0007.jpg`; undefined for other names. */
function videoInName(image: string): string | undefined {
  return /^(.*[^/ ._-])[ ._-]frame[ _-]?\d+\.(jpe?g|png)$/i.exec(image)?.[1];
}
