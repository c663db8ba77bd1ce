// Reads an ONNX model's image preprocessing, which is not part of its graph, from Thaw's export metadata or from a
// preprocessor_config.json. Without either, the job must specify the preprocessing.

import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { DeclaredSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { readImageProcessor, requireKnownProcessor } from '../../hub/image-processor.ts';
import { parseModelJson, readModelJson } from '../../sources/model-file.ts';
import { thawMetadata } from '../../sources/thaw-metadata.ts';
import type { OnnxModel } from './onnx-model.ts';

export interface OnnxPreprocessing {
  readonly preprocessing?: object;
  readonly labels?: readonly string[];
  /** Input image height and width. */
  readonly size?: number;
  readonly warnings: readonly string[];
}

interface ProcessorLocation {
  readonly what: string;
  processor(): Promise<string | null>;
}

export async function readOnnxPreprocessing(
  model: OnnxModel,
  { what, processor }: ProcessorLocation,
  dataRules?: EarlierRules,
): Promise<OnnxPreprocessing> {
  if (model.producer === 'thaw' && model.metadata.has('preprocessing')) return fromThawMetadata(model, what);
  const file = await processor();
  if (file === null) return { warnings: [] };
  try {
    const config = await readModelJson(file);
    if (!isReadBy(4, dataRules)) requireKnownProcessor(config, 'preprocessor_config.json');
    return { ...readImageProcessor(config, 'preprocessor_config.json'), warnings: [] };
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'NotSupported') throw thrown;
    return { warnings: [`set the image preprocessing in model.input, because Thaw cannot use ${thrown.message}`] };
  }
}

function fromThawMetadata({ metadata }: OnnxModel, what: string): OnnxPreprocessing {
  const metadataEntries = ['preprocessing', 'labels'].flatMap((key) => {
    const text = metadata.get(key);
    return text === undefined ? [] : [[key, parseModelJson(text, `${what}: metadata.${key}`)]];
  });
  const { preprocessing, labels } = thawMetadata(Object.fromEntries(metadataEntries), `${what}: metadata`);
  return { preprocessing: inRgb(preprocessing as DeclaredSettings), ...(labels && { labels }), warnings: [] };
}

/** An exported file takes RGB input and reorders the channels itself if its model needs BGR. */
function inRgb(settings: DeclaredSettings): object {
  if (settings.channelOrder !== 'bgr') return settings;
  return { ...settings, channelOrder: 'rgb', mean: settings.mean.toReversed(), std: settings.std.toReversed() };
}
