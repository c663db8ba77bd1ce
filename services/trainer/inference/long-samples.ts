// Sliding-window inference for samples of any length, such as an hour of video. The frozen prefix processes each window
// once. The head processes parts with as many windows as in training, overlapping by half, and each time step takes its
// output from the part whose center is nearest.

import { BadSample } from '@thaw/common/modalities/bad-sample.ts';
import type { Content, Windowing } from '@thaw/common/modalities/modality.ts';
import type { StageProgram } from '../engine/engine.ts';
import type { SizedModel } from './sized-models.ts';

export interface LongSample {
  readonly content: Content;
  /** Called with the number of windows processed so far, and the total. */
  readonly tell: (decodedWindows: number, windows: number) => void;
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
  { content, tell }: LongSample,
): Promise<Float32Array[]> {
  const fileSeconds = await reader.secondsOf?.(content);
  if (typeof fileSeconds !== 'number') throw new BadSample('its header has no duration; copy the file again');
  const count = Math.max(1, Math.round(fileSeconds / seconds));
  const features: Float32Array[] = [];
  let firstError: BadSample | null = null;
  const read = async (number: number): Promise<Uint8Array | null> => {
    const timeRange = { start: number * seconds, end: (number + 1) * seconds };
    return reader.read({ bytes: content, stretch: timeRange, fileSeconds }, null).catch((thrown) => {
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
    tell(features.length, count);
  }
  if (decodedWindows === 0 && firstError) throw firstError;
  return features;
}

interface WindowFeatures {
  readonly features: readonly Float32Array[];
  readonly blockSize: number;
  /** Number of windows per part. */
  readonly count: number;
}

/** Computes the outputs for each time step from the features of all windows. */
export function predictWindows(program: StageProgram, { features, blockSize, count }: WindowFeatures): Float32Array {
  const floats = features[0]?.length ?? 0;
  const stride = Math.ceil(count / 2);
  const parts = Math.max(1, Math.ceil((features.length - count) / stride) + 1);
  let joined = new Float32Array();
  for (let first = 0; first < parts; first += blockSize) {
    const rows = new Float32Array(blockSize * count * floats);
    const partsInBlock = Math.min(blockSize, parts - first);
    for (let part = 0; part < partsInBlock; part++) {
      const windows = features.slice((first + part) * stride, (first + part) * stride + count);
      for (const [i, window] of windows.entries()) rows.set(window, (part * count + i) * floats);
    }
    const outputs = program.answers(rows);
    const outputsPerWindow = outputs.length / blockSize / count;
    if (joined.length === 0) joined = new Float32Array(features.length * outputsPerWindow);
    for (let part = 0; part < partsInBlock; part++) {
      const at = (first + part) * stride;
      // The first part is used from its start; later parts take over where their center is nearer than the last.
      const from = first + part === 0 ? 0 : Math.floor((count - stride) / 2);
      const until = Math.min(count, features.length - at);
      const partOutputs = outputs.subarray(
        (part * count + from) * outputsPerWindow,
        (part * count + until) * outputsPerWindow,
      );
      joined.set(partOutputs, (at + from) * outputsPerWindow);
    }
  }
  return joined;
}
