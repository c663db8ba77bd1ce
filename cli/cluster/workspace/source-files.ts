// Lists the files that the coordinator would read for a source: a model with its weights, a folder of classes, a
// CSV/JSONL file with the samples it references, or an annotation tool's export.

import { stat } from 'node:fs/promises';
import path from 'node:path';
import type { JobSource } from '@thaw/cluster/job-sources.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import { expandPath } from '@thaw/datasets/formats/brace-expansion.ts';
import { DataPath } from '@thaw/datasets/formats/data-path.ts';
import { findData } from '@thaw/datasets/formats/formats.ts';
import type { SampleReadOptions } from '@thaw/datasets/formats/sample-format.ts';
import { layersModelFiles } from '@thaw/models/keras/layers-model-file.ts';
import { isOnnxSource, onnxFilesAt } from '@thaw/models/onnx/reading/onnx-source.ts';
import { peftFileNames } from '@thaw/models/peft/peft-adapters.ts';
import { folderFiles, nativeFiles } from '@thaw/models/sources/open-folder.ts';
import { fingerprintsFile, trainedSamplesFile } from '@thaw/results/trained-samples.ts';
import { anySample } from '@thaw/tasks/tasks.ts';
import { offeredFiles } from './local-digests.ts';
import type { FileToSend } from './send-files.ts';

export interface SourceFiles {
  /** Whether the source is a folder of classes, in which every sample counts. */
  readonly isFolder: boolean;
  readonly files: readonly FileToSend[];
}

interface SourceFileOptions extends Partial<SampleReadOptions> {
  /** The job file's folder, against which relative paths are resolved. */
  readonly baseDirectory: string;
  readonly cacheDirectory: string;
}

/** Lists the files. Throws SourceNotFound or the source's validation errors. */
export async function sourceFiles(
  source: JobSource,
  { cacheDirectory, ...options }: SourceFileOptions,
): Promise<SourceFiles> {
  const { main, isFolder, paths } = await sourcePaths(source, options);
  const nameOf = (file: string): string => remotePath(file, { baseDirectory: options.baseDirectory, main });
  return { isFolder, files: await offeredFiles(paths, { source: main, cacheDirectory }, nameOf) };
}

/** Like sourceFiles(), but returns absolute paths and computes no digests. */
export async function sourcePaths(
  source: JobSource,
  { baseDirectory, of = anySample, ...options }: Partial<SampleReadOptions> & Pick<SourceFileOptions, 'baseDirectory'>,
) {
  const main = path.resolve(baseDirectory, source.location);
  const field = source.field.join('.');
  const found = await stat(main).catch((cause: unknown) => {
    if (expandPath(main)) return null;
    throw new ThawError('SourceNotFound', `${field}: file:${source.location} does not exist (resolved to ${main})`, {
      cause,
    });
  });
  const isFolder = source.kind === 'data' && found?.isDirectory() === true;
  const resolved = found ? new DataPath(main, { field, isFile: found.isFile() }) : await DataPath.at(main, field);
  const paths = [...(await filesToSend(source, resolved, { of, ...options }))];
  const record = source.kind === 'model' || source.kind === 'adapters' ? trainedSamplesFile(main) : undefined;
  const records = record === undefined ? [] : [record, fingerprintsFile(record) ?? []].flat();
  return { main, isFolder, paths: [...paths, ...records.filter((file) => !paths.includes(file))] };
}

async function filesToSend(
  { kind, location }: JobSource,
  resolved: DataPath,
  options: SampleReadOptions,
): Promise<Iterable<string>> {
  const main = resolved.location;
  if (kind === 'model' && /\.(h5|hdf5|keras|safetensors)$/i.test(main)) return [main];
  if (kind === 'model' && isOnnxSource(`file:${main}`)) return onnxFilesAt(main, location);
  if (kind === 'model')
    return (await folderFiles(main)) ?? [...(await layersModelFiles(main, location)), ...(await nativeFiles(main))];
  if (kind === 'adapters') return peftFileNames.map((name) => path.join(main, name));
  if (kind === 'place' && !main.endsWith('.csv')) return resolved.isFile ? [main] : [];
  return (await findData(resolved, options)).files();
}

/** Returns a sample's path on the cluster. Throws DataInvalid if the sample is outside the job file's folder. */
function remotePath(
  resolved: string,
  { baseDirectory, main }: { readonly baseDirectory: string; readonly main: string },
): string {
  const inside = path.relative(baseDirectory, resolved);
  if (!escapesFolder(inside)) return inside.split(path.sep).join('/');
  const expected = "expected a path inside the job file's folder, because only files there are uploaded";
  throw new ThawError('DataInvalid', `${main}: found the sample ${resolved}; ${expected}`);
}
