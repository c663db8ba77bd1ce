// Reads clips as [frames, height, width, 3] RGB bytes, with optional augmentation.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { decodeConcurrency } from '../ffmpeg/decoding-shells.ts';
import type { Content, ResolvedSamples, RowReader } from '../modality.ts';
import { augmentedClip, type ClipAugmentation, sampleClipCrop } from './augment-clip.ts';
import { clipConcurrency, clipDecoding } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import { clipCopies } from './copies/clip-copies.ts';
import { type ClipTimeRange, clipDecoder, decodeClip } from './decode-clip.ts';
import { type ClipSampling, totalFrames } from './sampling.ts';
import { type ClipSettings, clipRules } from './settings.ts';

/** Only center sampling uses the file's cached duration. */
function durationOptions({ sampling }: ClipSampling): Pick<RowReader, 'secondsOf'> {
  return sampling ? {} : { secondsOf: clipDecoding.fileSeconds };
}

type ResolvedClips = Omit<ResolvedSamples<ClipSettings, ClipAugmentation>, 'warnings'>;

export function openClipReader({ settings, augment, copyRecipe }: ResolvedClips): RowReader {
  const { height, width, resize, cropFraction = 1, frames, framesPerSecond, sampling, segments } = settings;
  const timing = [frames, framesPerSecond, ...(sampling ? [sampling, segments] : [])];
  const rowBytes = totalFrames(settings) * height * width * 3;
  return {
    // The cache key covers only the RGB bytes. Scale, mean and channel order apply in the conversion to floats.
    key: JSON.stringify([clipRules, clipDecoder, height, width, resize, cropFraction, ...timing]),
    rowBytes,
    atOnce: decodeConcurrency,
    smallAtOnce: clipConcurrency(rowBytes),
    opensFiles: true,
    ...durationOptions(settings),
    copies: clipCopies(settings, augment, copyRecipe),
    async read({ bytes, timeRange: sampleRange, fileSeconds, secondsMax, framing, concealsDamage }, randomStream) {
      const timeRange = { ...sampleRange, fileSeconds, secondsMax };
      if (randomStream === null || augment.length === 0)
        return clipAt(bytes, timeRange, { ...settings, ...framing, concealsDamage });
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
