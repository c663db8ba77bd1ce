// Recognizes video frames among the images of class folders, so that the frames of one video stay in one split. Photos
// are often numbered too, so this needs stronger evidence than a video task does to read a folder of frames.

import path from 'node:path';
import { type FrameName, framesAmong, parseFrameName } from '@thaw/common/data/frames/frame-names.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { type ListedSample, SampleList } from '../../sample-list.ts';
import { parentOf } from '../shared/path-parts.ts';
import { foldersIn } from './frame-folders.ts';

/** Minimum number of frames of a video. */
const framesMin = 4;
/** Minimum number of sequences per class. Fewer are usually cameras or batches of photos. */
const sequencesMin = 5;
/** Minimum fraction of a dataset's images that must be frames. */
const frameFractionMin = 0.9;

/** Returns the samples with their videos as likely groups, if they are frames. `root` is the dataset's folder. */
export function withFrameGroups(samples: SampleList, root: string): SampleList {
  const videoOf = videoRule(samples);
  if (!videoOf) return samples;
  const grouped = new SampleList(root);
  for (const sample of samples) grouped.push({ ...sample, likelyGroup: videoOf(sample) ?? sample.id });
  const what = videoOf === sequenceOf ? 'images from the same numbered sequence' : 'frames from the same video';
  grouped.likelyGroupSource = `of ${what} (based on names such as "${samples.ids.at(0)}")`;
  return grouped;
}

/** A video's frames can be in several split folders, whereas each split may number its video folders from 1. */
function videoRule(samples: SampleList): ((sample: ListedSample) => string | undefined) | null {
  if (hasVideoFolders(samples)) return ({ id }) => parentOf(id);
  if (haveFrameNames(samples)) return (sample) => videoInName(withoutSplit(sample));
  return areSequences(samples) ? sequenceOf : null;
}

function withoutSplit({ id, set }: ListedSample): string {
  return set ? id.slice(id.indexOf('/') + 1) : id;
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

/** Whether each class consists of several numbered sequences. They may be videos, and grouping photos costs little. */
function areSequences(samples: SampleList): boolean {
  const lengths = new Map<string | undefined, number>();
  for (const sample of samples) {
    const sequence = sequenceOf(sample);
    lengths.set(sequence, (lengths.get(sequence) ?? 0) + 1);
  }
  lengths.delete(undefined);
  const long = [...lengths.values()].filter((length) => length >= framesMin);
  return sumOf(long) >= frameFractionMin * samples.length && long.length >= sequencesMin * samples.labels.length;
}

/** A sequence whose names are only numbers is named by its folder, which is another one in each split. */
function sequenceOf(sample: ListedSample): string | undefined {
  const pattern = parseFrameName(sample.id.slice(sample.id.lastIndexOf('/') + 1))?.pattern;
  return pattern && `${parentOf(pattern.startsWith('*') ? sample.id : withoutSplit(sample))}/${pattern}`;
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
