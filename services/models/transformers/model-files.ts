// How the files of a model of transformers are found, in a folder or on a hub.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { OpenOptions } from '../sources/model-source.ts';

/** Gets a file of the model by its name; null if the model has no such file. */
export type FetchFile<File> = (name: string) => Promise<File | null>;

export interface TransformerOptions
  extends Pick<OpenOptions, 'inputShape' | 'frames' | 'arePairs' | 'isChat' | 'cacheDirectory' | 'keepsDigests'> {
  /** What error messages call the model. */
  readonly what: string;
}

export function missing(what: string, name: string): ThawError {
  return new ThawError(
    'NotSupported',
    `${what}: found no ${name}; expected a model with one, as save_pretrained writes it`,
  );
}
