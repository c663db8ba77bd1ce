// Sliding-window inference for samples of any length, such as an hour of video. The frozen prefix processes each window
// once. The head processes parts with as many windows as in training, overlapping by half, and each time step takes its
// output from the part whose center is nearest.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { Content, Windowing } from '@thaw/common/modalities/modality.ts';
import { predictWindows } from '../engine/sliding-windows.ts';
import type { SizedModel } from './sized-models.ts';

export interface LongSample {
  readonly content: Content;
  /** Called with the number of windows processed so far, and the total. */
  readonly onProgress: (decodedWindows: number, windows: number) => void;
}

/** Returns the model's concatenated outputs for all time steps of the sample. Throws BadSample. */
export async function predictLongSample(
  model: SizedModel,
  windowing: Windowing,
  sample: LongSample,
): Promise<Float32Array> {
  const program = model.program();
  const features = await featuresOf(model, windowing, sample);
  return predictWindows(program, { features, blockSize: model.blockSize, count: windowing.count });
}

/** Features of each window: [windows][boundary floats]. An undecodable window has zero features. */
async function featuresOf(
  { reader, blockSize, program }: SizedModel,
  { seconds }: Windowing,
  { content, onProgress }: LongSample,
): Promise<Float32Array[]> {
  const fileSeconds = await reader.secondsOf?.(content);
  if (typeof fileSeconds !== 'number') throw new BadSample('its header has no duration; copy the file again');
  const count = Math.max(1, Math.round(fileSeconds / seconds));
  const features: Float32Array[] = [];
  let firstError: BadSample | null = null;
  const read = async (number: number): Promise<Uint8Array | null> => {
    const timeRange = { start: number * seconds, end: (number + 1) * seconds };
    return reader.read({ bytes: content, timeRange, fileSeconds }, null).catch((thrown) => {
      if (!(thrown instanceof BadSample)) throw thrown;
      firstError ??= thrown;
      return null;
    });
  };
  const blockAt = (first: number) => {
    const length = Math.max(0, Math.min(blockSize, count - first));
    return Promise.all(Array.from({ length }, (_, i) => read(first + i)));
  };
  let decodedWindows = 0;
  let next = blockAt(0);
  for (let first = 0; first < count; first += blockSize) {
    const rows = await next;
    // The next windows are decoded while these are computed.
    next = blockAt(first + blockSize);
    next.catch(() => undefined);
    await new Promise((resolve) => setImmediate(resolve));
    const input = new Uint8Array(blockSize * reader.rowBytes);
    for (const [row, bytes] of rows.entries()) if (bytes) input.set(bytes, row * reader.rowBytes);
    const computed = program().features(input);
    const floats = computed.length / blockSize;
    for (const [row, bytes] of rows.entries()) {
      decodedWindows += bytes ? 1 : 0;
      features.push(bytes ? computed.slice(row * floats, (row + 1) * floats) : new Float32Array(floats));
    }
    onProgress(features.length, count);
  }
  if (decodedWindows === 0 && firstError) throw firstError;
  return features;
}
