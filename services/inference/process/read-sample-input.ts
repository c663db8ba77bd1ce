// Reads the input samples of an inference request, and returns a reason for each unreadable one.

import { open, readFile, stat } from 'node:fs/promises';
import { isFrameFolder, resolveSample } from '@thaw/common/data/frames/frame-folder.ts';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { Content, FullLengthRow, RowReader } from '@thaw/common/modalities/modality.ts';
import type { Framing } from '@thaw/common/modalities/test-views.ts';
import type { SampleInput } from './messages.ts';
import type { SizedModels } from './sized-models.ts';

/** Returns the decoded sample, or the reason why it cannot be read. */
export function readSampleInput(models: SizedModels, sample: SampleInput): Promise<FullLengthRow | string> {
  return withContent(models, sample, (bytes) => models.read({ bytes }));
}

interface ViewBatches {
  readonly framings: readonly (Framing | undefined)[];
  readonly batchSize: number;
}

/**
 * Yields the views of the samples in order and in batches; a string is the reason why a sample cannot be read. All views
 * of a sample are read at once, also across batches, so that they share a decoder run.
 */
export async function* readViews(
  models: SizedModels,
  samples: readonly SampleInput[],
  { framings, batchSize }: ViewBatches,
): AsyncGenerator<(FullLengthRow | string)[]> {
  const viewsOf = async (sample: SampleInput): Promise<(FullLengthRow | string)[]> => {
    const found = await withContent(models, sample, (bytes) =>
      Promise.all(framings.map((framing) => models.read({ bytes, framing }).catch(reasonOf))),
    );
    return typeof found === 'string' ? framings.map(() => found) : found;
  };
  const views: (FullLengthRow | string)[] = [];
  for (let next = 0; next < samples.length || views.length > 0; ) {
    const count = Math.max(0, Math.ceil((batchSize - views.length) / framings.length));
    views.push(...(await Promise.all(samples.slice(next, next + count).map(viewsOf))).flat());
    next += count;
    yield views.splice(0, batchSize);
  }
}

/** Applies `work` to the sample's content, or returns the reason why it cannot be read. */
export async function withContent<T>(
  { usual }: Pick<SizedModels, 'usual'>,
  sample: SampleInput,
  work: (content: Content) => Promise<T>,
): Promise<T | string> {
  try {
    return await work(await contentOf(sample, usual.reader));
  } catch (thrown) {
    return reasonOf(thrown);
  }
}

/** Returns the sample's bytes, or its location if the reader opens files itself. Throws on I/O errors. */
async function contentOf(sample: SampleInput, { opensFiles }: RowReader): Promise<Content> {
  if (sample instanceof Uint8Array) return sample;
  if (typeof sample !== 'string') return opensFiles ? sample : readSampleFile({ ...sample, content: undefined });
  return opensFiles ? openable(sample) : readFile(sample);
}

/** Checks that a file or a folder of frames can be opened, and returns its absolute path. Throws on I/O errors. */
async function openable(file: string): Promise<string> {
  await (await open(file)).close();
  if (!isFrameFolder(file) && (await stat(file)).isDirectory())
    throw Object.assign(new Error('is a folder'), { code: 'EISDIR', syscall: 'read' });
  return resolveSample('.', file);
}

const fileReasons: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  EACCES: 'cannot be read (permission denied)',
  EISDIR: 'is a folder',
};

/** Converts a decoding or file system error to a reason. Any other error is a bug and is rethrown. */
function reasonOf(thrown: unknown): string {
  if (thrown instanceof BadSample) return `cannot be decoded: ${thrown.message}`;
  const { code, syscall, message } = thrown as NodeJS.ErrnoException;
  if (code === undefined || (syscall === undefined && !code.startsWith('ERR_FS'))) throw thrown;
  return fileReasons[code] ?? `cannot be read: ${message}`;
}
