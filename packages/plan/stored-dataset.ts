// A dataset that has been read and chunked already. prepareJob() uses it instead of the job's source.

import type { ChunkedData } from '@thaw/datasets/chunking/chunk-samples.ts';
import type { IndexedDataset } from '@thaw/datasets/index-dataset.ts';

/** The results of reading a dataset, other than its manifest. */
export interface DatasetFacts extends Pick<IndexedDataset, 'reading' | 'missing' | 'labelForm'> {
  readonly clipSeconds?: number | undefined;
  readonly prompts?: ChunkedData['prompts'] | undefined;
  readonly questions?: ChunkedData['questions'] | undefined;
}

export interface StoredDataset extends Pick<DatasetFacts, 'prompts' | 'questions' | 'clipSeconds'> {
  /** The manifest is the one that trainers receive: it is chunked, and includes the previous task's samples. */
  readonly data: IndexedDataset;
  /** The preprocessing settings that tokenization determined; absent for other modalities. */
  readonly settings?: object | undefined;
}

/** Returns the stored dataset in the form that chunkSamples() returns. */
export function storedChunks(
  { data, settings, prompts, questions }: StoredDataset,
  samples: ChunkedData['samples'],
): ChunkedData {
  return {
    data,
    samples: settings ? { ...samples, settings } : samples,
    ...(prompts && { prompts }),
    ...(questions && { questions }),
  };
}
