// Sliding-window inference for samples of any length, such as an hour of video. The frozen prefix processes each window
// once. The head processes parts with as many windows as in training, overlapping by half, and each time step takes its
// output from the part whose center is nearest.

import { BadSample, TooFewFrames } from '@thaw/common/errors/bad-sample.ts';
import { predictWindows } from '@thaw/engine/sliding-windows.ts';
import type { Content, RowReader, Sample, Windowing } from '@thaw/tasks/modalities/modality.ts';
import type { UndecodedRange } from './messages.ts';
import type { SizedModel } from './sized-models.ts';
import { windowBatches } from './window-batches.ts';

export interface LongSample {
  readonly content: Content;
  /** Called with the number of windows processed so far, and the total. */
  readonly onProgress: (decodedWindows: number, windows: number) => void;
}

export interface LongPrediction {
  /** The model's concatenated outputs for all time steps of the sample. */
  readonly outputs: Float32Array;
  readonly undecoded?: readonly UndecodedRange[];
}

/** Throws BadSample if no part of the sample can be decoded. */
export async function predictLongSample(
  model: SizedModel,
  windowing: Windowing,
  sample: LongSample,
): Promise<LongPrediction> {
  const program = model.program();
  const { features, undecoded } = await featuresOf(model, windowing, sample);
  const outputs = predictWindows(program, { features, blockSize: model.blockSize, count: windowing.count });
  return { outputs, ...(undecoded.length > 0 && { undecoded }) };
}

/** Features of each window: [windows][boundary floats]. A window without any frames has zero features. */
async function featuresOf(
  { reader, blockSize, program }: SizedModel,
  { seconds }: Windowing,
  { content, onProgress }: LongSample,
): Promise<{ readonly features: Float32Array[]; readonly undecoded: UndecodedRange[] }> {
  const fileSeconds = await reader.secondsOf?.(content);
  if (typeof fileSeconds !== 'number') {
    // Decoding finds the reason.
    await reader.read({ bytes: content, fileSeconds }, null);
    throw new BadSample('its duration is unknown');
  }
  const count = Math.max(1, Math.round(fileSeconds / seconds));
  const [features, undecoded]: [Float32Array[], UndecodedRange[]] = [[], []];
  const decode = (number: number) =>
    readWindow(reader, {
      bytes: content,
      timeRange: { start: number * seconds, end: (number + 1) * seconds },
      fileSeconds,
    });
  let hasFrames = false;
  for await (const [first, windows] of windowBatches(count, blockSize, decode)) {
    const input = new Uint8Array(blockSize * reader.rowBytes);
    for (const [row, { bytes }] of windows.entries()) if (bytes) input.set(bytes, row * reader.rowBytes);
    const computed = program().features(input);
    const floats = computed.length / blockSize;
    for (const [row, { bytes, error }] of windows.entries()) {
      const number = first + row;
      features.push(bytes ? computed.slice(row * floats, (row + 1) * floats) : new Float32Array(floats));
      hasFrames ||= bytes !== null;
      // The audio of an intact file may last a little longer than its video.
      if (!error || (error instanceof TooFewFrames && number === count - 1 && hasFrames)) continue;
      const [start, end] = [number * seconds, Math.min((number + 1) * seconds, fileSeconds)];
      addRange(undecoded, { start, end, reason: error.message, concealed: bytes !== null });
    }
    onProgress(features.length, count);
  }
  if (!hasFrames) throw new BadSample(undecoded[0]?.reason);
  return { features, undecoded };
}

interface Window {
  readonly bytes: Uint8Array | null;
  readonly error?: BadSample;
}

/** One damaged frame spoils all frames up to the next keyframe, but they usually still show the action. */
async function readWindow(reader: RowReader, sample: Sample): Promise<Window> {
  const read = (request: Sample): Promise<Window> =>
    reader.read(request, null).then(
      (bytes) => ({ bytes }),
      (error: unknown) => (error instanceof BadSample ? { bytes: null, error } : Promise.reject(error)),
    );
  const strict = await read(sample);
  if (!strict.error || strict.error instanceof TooFewFrames) return strict;
  return { bytes: (await read({ ...sample, concealsDamage: true })).bytes, error: strict.error };
}

/** Appends a range rounded to milliseconds, or extends the last one if the range continues it. */
export function addRange(ranges: UndecodedRange[], range: UndecodedRange): void {
  const [start, end] = [range.start, range.end].map((time) => Number(time.toFixed(3))) as [number, number];
  const last = ranges.at(-1);
  if (last?.end === start && last.concealed === range.concealed) ranges[ranges.length - 1] = { ...last, end };
  else ranges.push({ ...range, start, end });
}
