// Writes suggested labels to a new file or folder, with copies of the samples if the format needs them. The output is
// renamed into place once it is complete.

import { constants } from 'node:fs';
import { cp, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { temporaryName, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import type { LabelWriter, ModelLabelInfo, SuggestedSample } from '@thaw/datasets/formats/label-writer.ts';
import { isTar } from '@thaw/datasets/formats/tars/tar-names.ts';
import { isMountedPath, mountedAddress } from '@thaw/datasets/storage/mounts.ts';
import { markOutputs, markUnedited } from '@thaw/results/output-marks.ts';
import { splitPair } from '@thaw/tasks/modalities/texts/question-text.ts';
import { readOriginalText } from '@thaw/tasks/modalities/texts/read-text.ts';
import type { Suggestion } from '@thaw/tasks/objectives/suggestion.ts';
import { typesIn } from '@thaw/tasks/objectives/token-classification/bio-tags.ts';
import { labelRulesOf, modalityOf } from '@thaw/tasks/tasks.ts';
import { localAccess, type NamedFile, type SampleAccess, sampleBytes } from '../inputs/named-file.ts';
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
  readonly access?: SampleAccess;
  /** Absolute path of the new folder or file. */
  readonly destination: string;
}

export async function writeLabels(
  files: readonly SuggestedFile[],
  { result, writer, destination, access = localAccess }: Target,
): Promise<void> {
  const samples: SuggestedSample[] = [];
  const from = writer.extension === undefined ? destination : path.dirname(destination);
  for (const { doubt, label, size, below, ...sample } of files) {
    const name = (writer.copyTo ? below : referenceTo(sample, from)).replaceAll(path.sep, '/');
    samples.push({
      doubt,
      label,
      size,
      name,
      timeRange: sample.timeRange,
      texts: await textsOf(sample, result, access),
    });
  }
  const written = writer.write(samples, modelInfoOf(result));
  if (writer.extension !== undefined) {
    for (const { content } of written) {
      await writeFileAtomic(destination, await content, doing);
      await markUnedited(destination, 'labelFile');
    }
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
    await markOutputs(temporaryFolder, [{ kind: 'labelFolder', name: path.basename(destination) }]);
    for (const [i, sample] of files.entries()) {
      const name = writer.copyTo?.(samples[i] as SuggestedSample);
      if (name === undefined) break;
      await access.withLocal(sample, async ({ file, piece }) => {
        if (piece) await writeFile(await pathOf(name), await sampleBytes({ file, piece }));
        else
          await cp(file, await pathOf(name), { recursive: true, dereference: true, mode: constants.COPYFILE_FICLONE });
      });
    }
    for (const { path: name, content } of written) await writeFile(await pathOf(name), await content);
    await rename(temporaryFolder, destination);
  } catch (thrown) {
    await rm(temporaryFolder, { recursive: true, force: true });
    throw storageFailed(thrown, destination, doing);
  }
}

/** The name under which a file in `folder` refers to a sample that is not copied. */
function referenceTo({ name, file, piece }: NamedFile, folder: string): string {
  if (piece && isTar(file)) return name;
  return isMountedPath(file) ? mountedAddress(file) : path.relative(folder, file);
}

function modelInfoOf({ name: model, task, labels, columns }: TrainedModel): ModelLabelInfo {
  // The classes of an NER model are B- and I- tags, two per entity type.
  return { model, classes: labelRulesOf(task).textLayout === 'words' ? typesIn(labels) : labels, columns };
}

/** Returns a sample's text or text pair; undefined for other modalities. */
async function textsOf(
  sample: NamedFile,
  result: TrainedModel,
  access: SampleAccess,
): Promise<SuggestedSample['texts']> {
  if (!modalityOf(result.task).canBeInline) return undefined;
  const text = readOriginalText(await sampleBytes(sample, access));
  return readsPairs(result) ? splitPair(text) : [text];
}
