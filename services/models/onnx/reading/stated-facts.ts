// Reads how a network of ONNX wants its pictures, which its graph does not say: from the notes that Thaw leaves in its
// own files, or from a preprocessor_config.json. Where there is neither, the job has to say it.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { StatedSettings } from '@thaw/common/modalities/images/settings.ts';
import { readPictureProcessor, scaledOtherwise } from '../../hub/picture-processor.ts';
import { parseModelJson, readModelJson } from '../../sources/model-file.ts';
import { thawMetadata } from '../../sources/thaw-metadata.ts';
import type { OnnxModel } from './onnx-model.ts';

export interface StatedFacts {
  readonly preprocessing?: object;
  readonly labels?: readonly string[];
  /** The height and width of its pictures. */
  readonly size?: number;
  readonly warnings: readonly string[];
}

interface Place {
  readonly what: string;
  processor(): Promise<string | null>;
}

export async function statedFacts(model: OnnxModel, { what, processor }: Place): Promise<StatedFacts> {
  if (model.producer === 'thaw' && model.metadata.has('preprocessing')) return ofThaw(model, what);
  const file = await processor();
  if (file === null) return { warnings: [] };
  try {
    const { interpolation, ...stated } = readPictureProcessor(await readModelJson(file), 'preprocessor_config.json');
    return { ...stated, warnings: scaledOtherwise('the network', interpolation) };
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'NotSupported') throw thrown;
    return { warnings: [`model.input has to say how pictures are prepared, because of ${thrown.message}`] };
  }
}

function ofThaw({ metadata }: OnnxModel, what: string): StatedFacts {
  const noted = ['preprocessing', 'labels'].flatMap((key) => {
    const text = metadata.get(key);
    return text === undefined ? [] : [[key, parseModelJson(text, `${what}: metadata.${key}`)]];
  });
  const { preprocessing, labels } = thawMetadata(Object.fromEntries(noted), `${what}: metadata`);
  return { preprocessing: inRgb(preprocessing as StatedSettings), ...(labels && { labels }), warnings: [] };
}

/** The file takes red, green and blue, and turns them itself where its network wants another order. */
function inRgb(settings: StatedSettings): object {
  if (settings.channelOrder !== 'bgr') return settings;
  return { ...settings, channelOrder: 'rgb', mean: settings.mean.toReversed(), std: settings.std.toReversed() };
}
