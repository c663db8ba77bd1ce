// Lists the question-answering inputs of `thaw predict`: files of questions, or one question about several contexts. As
// in training, each sample is a question with its context.

import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { previewText } from '@thaw/common/text/decode-text.ts';
import { kindOf, readFile } from '@thaw/datasets/storage/mounts.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { joinQuestion } from '@thaw/tasks/modalities/texts/question-text.ts';
import { readOriginalText } from '@thaw/tasks/modalities/texts/read-text.ts';
import { isUnavailable } from '@thaw/training/data/row-source.ts';
import type { InputDownloads } from './input-downloads.ts';
import type { ListFilesOptions } from './list-files.ts';
import { type ListedFiles, listFiles, samplesIn, tableExtensions, type UnreadableName } from './list-files.ts';
import { fromStdin, type NamedFile, sampleBytes } from './named-file.ts';

export interface QuestionOptions {
  /** A question to ask about each context; absent if the files contain the questions. */
  readonly question?: string | undefined;
  /** A literal context instead of a file. */
  readonly context?: string | undefined;
}

interface QuestionListing extends ListFilesOptions {
  readonly downloads?: InputDownloads;
  /** The kind of sample files to look for. */
  readonly of: SampleFiles;
}

/** Lists the questions. `given`: files that were named, and stdin. Throws DataInvalid. */
export async function listQuestions(
  given: readonly NamedFile[],
  options: QuestionOptions,
  listing: QuestionListing,
): Promise<ListedFiles> {
  const { question, context } = options;
  if (context !== undefined && question === undefined)
    throw new ThawError('DataInvalid', '--context: found a context without a question; add --question');
  return question === undefined
    ? questionsInTables(given, listing)
    : questionForContexts(given, { question, context, listing });
}

async function questionsInTables(
  given: readonly NamedFile[],
  { of, cacheDirectory, buckets, warn }: QuestionListing,
): Promise<ListedFiles> {
  const files: NamedFile[] = [];
  const unreadable: UnreadableName[] = [];
  for (const { name, file } of given) {
    const read = async (location: string): Promise<NamedFile[] | null> => {
      if (!kindOf(location)) return null;
      await requireTable(location, name);
      return samplesIn(location, name, {
        labels: 'answers',
        isUnlabeled: true,
        of,
        cacheDirectory,
        ...(warn && { warn }),
      });
    };
    const questions = await (buckets && isBucketAddress(name) ? buckets.mount(name, of, read) : read(file));
    if (!questions) unreadable.push({ name, reason: 'does not exist' });
    for (const one of questions ?? []) files.push(one);
  }
  return { files, unreadable };
}

/** Throws DataInvalid for a plain text file, which contains no question. */
async function requireTable(location: string, name: string): Promise<void> {
  if (tableExtensions.has(path.extname(location).toLowerCase())) return;
  const mayBeJson = await readFile(location).then((text) => /^\s*[[{]/.test(previewText(text)), () => true); // biome-ignore format: one question
  if (mayBeJson) return;
  const expected = 'expected --question "…", or a file of questions with their contexts';
  throw new ThawError('DataInvalid', `${name}: found a text without a question; ${expected}`);
}

interface SingleQuestion extends QuestionOptions {
  readonly question: string;
  readonly listing: QuestionListing;
}

async function questionForContexts(
  given: readonly NamedFile[],
  { question, context, listing }: SingleQuestion,
): Promise<ListedFiles> {
  const { listWithExtraction: listWriting } = await import('@thaw/datasets/extracted-samples.ts');
  const typed = given.filter(({ name }) => name !== fromStdin);
  const piped = given.filter(({ name }) => name === fromStdin);
  const names = typed.map(({ name }) => name);
  const { files, unreadable } = await listFiles(names, listing, listing.of);
  listing.downloads?.expect(files);
  const refused = [...unreadable];
  const { samples } = await listWriting(listing.cacheDirectory, 'questions', async (written) => {
    const samples =
      context === undefined ? [] : [{ name: '--context', ...written.add(joinQuestion(question, context)) }];
    for (const { name, file, piece } of [...files, ...piped]) {
      try {
        const bytes = await sampleBytes({ file, piece }, listing.downloads);
        samples.push({ name, ...written.add(joinQuestion(question, readOriginalText(bytes))) });
      } catch (thrown) {
        if (!(thrown instanceof BadSample) && !isUnavailable(thrown)) throw thrown;
        refused.push({ name, reason: `cannot be read: ${thrown.message}` });
      }
    }
    return { samples };
  });
  const pieces = samples.map(({ offset, bytes, ...sample }) => ({ ...sample, piece: { offset, bytes } }));
  return { files: pieces, unreadable: refused };
}
