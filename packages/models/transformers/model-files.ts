// Access to the files of a transformers model, in a folder or on the Hugging Face Hub.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { OpenOptions } from '../sources/model-source.ts';

/** Gets a file of the model by its name; null if the model has no such file. */
export type FetchFile<File> = (name: string) => Promise<File | null>;

export interface TransformerOptions
  extends Pick<
    OpenOptions,
    'inputShape' | 'frames' | 'arePairs' | 'poolsMean' | 'isChat' | 'cacheDirectory' | 'keepsDigests'
  > {
  /** Name of the model in error messages. */
  readonly what: string;
}

export function missing(what: string, name: string): ThawError {
  return new ThawError('NotSupported', `${what}: found no ${name}; expected the files that save_pretrained() writes`);
}
