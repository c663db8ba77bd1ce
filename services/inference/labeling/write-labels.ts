// Writes suggested labels to a new file or folder, with copies of the samples if the format needs them. The output is
// renamed into place once it is complete.

import { constants } from 'node:fs';
import { cp, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { splitPair } from '@thaw/common/modalities/texts/question-text.ts';
import { readOriginalText } from '@thaw/common/modalities/texts/read-text.ts';
import type { Suggestion } from '@thaw/common/objectives/suggestion.ts';
import { typesIn } from '@thaw/common/objectives/token-classification/bio-tags.ts';
import { temporaryName, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { labelRulesOf, modalityOf } from '@thaw/common/tasks.ts';
import type { LabelWriter, ModelLabelInfo, SuggestedSample } from '@thaw/datasets/formats/label-writer.ts';
import type { NamedFile } from '../inputs/list-files.ts';
import { readsPairs, type TrainedModel } from '../model/open-trained-model.ts';
import { doing } from './destination.ts';

export interface SuggestedFile extends NamedFile, Suggestion {
  /** Path of the copy, relative to the common parent folder of all files. */
  readonly below: string;
  readonly size: SampleSize | undefined;
}

interface Target {
  readonly result: TrainedModel;
  readonly writer: LabelWriter;
  /** Absolute path of the new folder or file. */
  readonly destination: string;
}

export async function writeLabels(
  files: readonly SuggestedFile[],
  { result, writer, destination }: Target,
): Promise<void> {
  const samples: SuggestedSample[] = [];
  const from = writer.extension === undefined ? destination : path.dirname(destination);
  for (const { doubt, label, size, below, ...sample } of files) {
    const name = (writer.copyTo ? below : path.relative(from, sample.file)).replaceAll(path.sep, '/');
    samples.push({ doubt, label, size, name, texts: await textsOf(sample, result) });
  }
  const written = writer.write(samples, modelInfoOf(result));
  if (writer.extension !== undefined) {
    for (const { content } of written) await writeFileAtomic(destination, await content, doing);
    return;
  }
  const temporaryFolder = temporaryName(destination);
  const pathOf = async (name: string): Promise<string> => {
    const file = path.join(temporaryFolder, name);
    await mkdir(path.dirname(file), { recursive: true });
    return file;
  };
  try {
    await mkdir(temporaryFolder);
    for (const [i, { file, piece }] of files.entries()) {
      const name = writer.copyTo?.(samples[i] as SuggestedSample);
      if (name === undefined) break;
      if (piece) await writeFile(await pathOf(name), await readSampleFile({ file, content: undefined, ...piece }));
      else await cp(file, await pathOf(name), { recursive: true, dereference: true, mode: constants.COPYFILE_FICLONE });
    }
    for (const { path: name, content } of written) await writeFile(await pathOf(name), await content);
    await rename(temporaryFolder, destination);
  } catch (thrown) {
    await rm(temporaryFolder, { recursive: true, force: true });
    throw storageFailed(thrown, destination, doing);
  }
}

function modelInfoOf({ name: model, task, labels, columns }: TrainedModel): ModelLabelInfo {
  // The classes of an NER model are B- and I- tags, two per entity type.
  return { model, classes: labelRulesOf(task).textLayout === 'words' ? typesIn(labels) : labels, columns };
}

/** Returns a sample's text or text pair; undefined for other modalities. */
async function textsOf({ file, piece }: NamedFile, result: TrainedModel): Promise<SuggestedSample['texts']> {
  if (!modalityOf(result.task).canBeInline) return undefined;
  const text = readOriginalText(await readSampleFile({ file, content: undefined, bytes: undefined, ...piece }));
  return readsPairs(result) ? splitPair(text) : [text];
}
