// Lists the question-answering inputs of `thaw predict`: files of questions, or one question about several contexts. As
// in training, each sample is a question with its context.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { joinQuestion } from '@thaw/common/modalities/texts/question-text.ts';
import { readOriginalText } from '@thaw/common/modalities/texts/read-text.ts';
import {
  fromStdin,
  type ListedFiles,
  listFiles,
  type NamedFile,
  samplesIn,
  tableExtensions,
  type UnreadableName,
} from './list-files.ts';

export interface QuestionOptions {
  /** A question to ask about each context; absent if the files contain the questions. */
  readonly question?: string | undefined;
  /** A literal context instead of a file. */
  readonly context?: string | undefined;
}

interface QuestionListing {
  readonly cwd: string;
  /** Folder in which samples are written. */
  readonly cacheDirectory: string;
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
  { of, cacheDirectory }: QuestionListing,
): Promise<ListedFiles> {
  const files: NamedFile[] = [];
  const unreadable: UnreadableName[] = [];
  for (const { name, file } of given) {
    if (!existsSync(file)) unreadable.push({ name, reason: 'does not exist' });
    else {
      await requireTable(file, name);
      const questions = await samplesIn(file, name, { labels: 'answers', isUnlabeled: true, of, cacheDirectory });
      for (const one of questions) files.push(one);
    }
  }
  return { files, unreadable };
}

/** Throws DataInvalid for a plain text file, which contains no question. */
async function requireTable(location: string, name: string): Promise<void> {
  if (tableExtensions.has(path.extname(location).toLowerCase())) return;
  const mayBeJson = await readFile(location, 'utf8').then((text) => /^\s*[[{]/.test(text), () => true); // biome-ignore format: one question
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
  const refused = [...unreadable];
  const { samples } = await listWriting(listing.cacheDirectory, 'questions', async (written) => {
    const samples =
      context === undefined ? [] : [{ name: '--context', ...written.add(joinQuestion(question, context)) }];
    for (const { name, file, piece } of [...files, ...piped]) {
      try {
        const bytes = await readSampleFile({ file, content: undefined, bytes: undefined, ...piece });
        samples.push({ name, ...written.add(joinQuestion(question, readOriginalText(bytes))) });
      } catch (thrown) {
        if (!(thrown instanceof BadSample)) throw thrown;
        refused.push({ name, reason: `cannot be read: ${thrown.message}` });
      }
    }
    return { samples };
  });
  const pieces = samples.map(({ offset, bytes, ...sample }) => ({ ...sample, piece: { offset, bytes } }));
  return { files: pieces, unreadable: refused };
}
