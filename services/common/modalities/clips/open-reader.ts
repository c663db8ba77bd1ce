// Reads clips as [frames, height, width, 3] RGB bytes, with optional augmentation.

import { BadSample } from '../../errors/bad-sample.ts';
import { decodeConcurrency } from '../ffmpeg/decoding-shells.ts';
import type { Content, ResolvedSamples, RowReader, SampleCheck } from '../modality.ts';
import { augmentedClip, type ClipAugmentation, sampleClipCrop } from './augment-clip.ts';
import { clipConcurrency, videoFileSeconds } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import { type ClipTimeRange, clipDecoder, decodeClip } from './decode-clip.ts';
import type { ClipInput } from './input-fields.ts';
import { type ClipSettings, clipDefaults, clipRules } from './settings.ts';

/** Options shared by all clip readers. */
const readerOptions = {
  atOnce: decodeConcurrency,
  smallAtOnce: clipConcurrency,
  opensFiles: true,
  secondsOf: (video) => videoFileSeconds(video),
} satisfies Partial<RowReader>;

type ResolvedClips = Omit<ResolvedSamples<ClipSettings, ClipAugmentation>, 'warnings'>;

export function openClipReader({ settings, augment }: ResolvedClips): RowReader {
  const { height, width, resize, cropFraction = 1, frames, framesPerSecond } = settings;
  return {
    // The cache key covers only the RGB bytes. Scale, mean and channel order apply in the conversion to floats.
    key: JSON.stringify([clipRules, clipDecoder, height, width, resize, cropFraction, frames, framesPerSecond]),
    rowBytes: frames * height * width * 3,
    ...readerOptions,
    async read({ bytes, timeRange: sampleRange, fileSeconds, framing }, randomStream) {
      const timeRange = { ...sampleRange, fileSeconds };
      if (randomStream === null || augment.length === 0) return clipAt(bytes, timeRange, { ...settings, ...framing });
      const clip = await clipAt(bytes, timeRange, {
        ...settings,
        ...sampleClipCrop({ augment, stream: randomStream }),
      });
      return augmentedClip(clip, { settings, augment, stream: randomStream });
    },
  };
}

/** Decodes the clip at its temporal offset, or from the middle of the video if that fails. */
function clipAt(video: Content, timeRange: ClipTimeRange, wanted: ClipFrames): Promise<Uint8Array> {
  const { moment, ...inTheMiddle } = wanted;
  return decodeClip(video, timeRange, wanted).catch((thrown) => {
    // Some headers and tables overstate a video's duration. The middle still exists.
    if (moment === undefined || !(thrown instanceof BadSample)) throw thrown;
    return decodeClip(video, timeRange, inTheMiddle);
  });
}

/** Frame height and width for the data check, in pixels. */
const checkedSide = 32;

/** Opens a reader that checks that clips can be decoded and have enough frames. */
export function clipCheck({ frames, framesPerSecond }: ClipInput): SampleCheck {
  const wanted: ClipFrames = {
    height: checkedSide,
    width: checkedSide,
    resize: 'squash',
    frames: frames ?? clipDefaults.frames,
    framesPerSecond: framesPerSecond ?? clipDefaults.framesPerSecond,
  };
  return {
    ...readerOptions,
    read: ({ bytes, timeRange: sampleRange, fileSeconds }) =>
      decodeClip(bytes, { ...sampleRange, fileSeconds }, wanted),
  };
}
