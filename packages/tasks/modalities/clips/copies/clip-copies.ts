// Makes compact copies of clips, and reads augmented views from them (ADR 45).

import { BadSample, DecoderLimitExceeded } from '@thaw/common/errors/bad-sample.ts';
import type { Sample, SampleCopies } from '../../modality.ts';
import { augmentedClip, type ClipAugmentation, sampleClipCrop } from '../augment-clip.ts';
import { clipDecoding } from '../clip-decoding.ts';
import { type ClipTimeRange, clipDecoder, decodeFrames } from '../decode-clip.ts';
import { type ClipSettings, clipRules } from '../settings.ts';
import { colorSpaceOf } from './color-space.ts';
import { decodeCopy, encodeCopy } from './copy-codec.ts';
import { type CopyFormat, copyFormat, middleFrames, shiftedFrames, storedSize } from './copy-layout.ts';
import { type CopyRecipe, defaultCopyRecipe } from './copy-recipe.ts';

export function clipCopies(
  settings: ClipSettings,
  augment: readonly ClipAugmentation[],
  recipe = defaultCopyRecipe,
): SampleCopies | undefined {
  const format = copyFormat(settings, augment, recipe);
  if (!format) return undefined;
  return {
    key: JSON.stringify([recipe.name, clipRules, clipDecoder, format]),
    rowBytes: format.bytes,
    make: (sample) => makeCopy(sample, format, recipe),
    async read(copy, stream) {
      if (stream === null) return decodeCopy(copy, settings, recipe);
      const clip = await decodeCopy(copy, { ...settings, ...sampleClipCrop({ augment, stream }) }, recipe);
      return augmentedClip(clip, { settings, augment, stream });
    },
  };
}

async function makeCopy({ bytes, timeRange }: Sample, format: CopyFormat, recipe: CopyRecipe): Promise<Uint8Array> {
  const { video } = await clipDecoding.open(bytes);
  const end = format.hasShifts ? (timeRange?.end ?? (await clipDecoding.requireVideoSeconds(video))) : null;
  // Squashing does not depend on the aspect ratio, which takes an ffmpeg run to find.
  const aspectRatio = format.resize === 'squash' ? 1 : await clipDecoding.requireAspectRatio(video);
  // Enlarged frames would only take longer to encode and decode.
  const size = await clipDecoding.limitedToFrames(video, storedSize(format, aspectRatio));
  const start = timeRange?.start ?? 0;

  /** Without `shiftedUntil`, there is only the middle view. */
  const decode = async (range: ClipTimeRange = {}, shiftedUntil?: number) => {
    const { sampling, grid } =
      shiftedUntil === undefined ? middleFrames(format.clip) : shiftedFrames(format.clip, shiftedUntil - start);
    const stored = { ...size, ...sampling, resize: 'squash', yuv: recipe.yuv } as const;
    return { ...(await decodeFrames(video, range, stored)), grid, stored };
  };
  const decodeShifted = async (statedEnd: number) => {
    const frames = await decode(timeRange, statedEnd);
    // The layout for a longer video would give the views another frame rate.
    return frames.earlyEnd === undefined ? frames : decode({ start, end: frames.earlyEnd }, frames.earlyEnd);
  };
  /** Damage outside the middle view does not make a sample bad. A slow machine must not change the copy, though. */
  const orMiddle = (thrown: unknown) =>
    thrown instanceof BadSample && !(thrown instanceof DecoderLimitExceeded)
      ? decode(timeRange)
      : Promise.reject(thrown);

  const decoding = typeof end === 'number' ? decodeShifted(end).catch(orMiddle) : decode(timeRange);
  const { pixels, stored, grid, stream, transfer } = await decoding;
  const header = { grid, aspectRatio, colors: colorSpaceOf(stream), transfer };
  return encodeCopy({ header, pixels, stored, bytes: format.bytes, recipe });
}
