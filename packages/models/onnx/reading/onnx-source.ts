// Locates an ONNX file and its companion files on disk, on the web or in S3.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { fetchFile } from '@thaw/fetching/fetch-file.ts';
import { isRemote, parseSourceUrl, siblingUrl } from '@thaw/fetching/source-url.ts';
import { readModelFile } from '../../sources/model-file.ts';
import type { ModelSource, OpenOptions } from '../../sources/model-source.ts';
import { decodeModel } from './onnx-model.ts';
import { openOnnx } from './open-onnx.ts';
import { dataFileNames } from './stored-tensors.ts';

export const processorName = 'preprocessor_config.json';

/** Whether a source has the .onnx extension. */
export function isOnnxSource(source: string): boolean {
  return /^file:.*\.onnx$|^(https?|s3):[^?#]*\.onnx([?#]|$)/i.test(source);
}

/** Throws JobInvalid, SourceNotFound, ModelInvalid, NotSupported, or a download error. */
export function openOnnxSource(source: string, options: OpenOptions): Promise<ModelSource> {
  return isRemote(source) ? openRemote(source, options) : openLocal(source, options);
}

async function openLocal(source: string, { baseDirectory, inputShape }: OpenOptions): Promise<ModelSource> {
  const file = path.resolve(baseDirectory, source.slice('file:'.length));
  const model = await openOnnx(
    {
      what: `spec.model.source: ${source}`,
      file,
      dataFile: async (name) => path.join(path.dirname(file), name),
      processor: async () => findProcessorConfig(file),
    },
    inputShape,
  );
  return { ...model, origin: `the ONNX model ${path.basename(file)}` };
}

function findProcessorConfig(file: string): string | null {
  const processor = path.join(path.dirname(file), processorName);
  return existsSync(processor) ? processor : null;
}

/** Lists the files that are read to open a local model. `location` is the path as written in the job. */
export async function onnxFilesAt(file: string, location: string): Promise<string[]> {
  const what = `spec.model.source: file:${location}`;
  const names = dataFileNames(decodeModel(await readModelFile(file, what), what), what);
  const processor = findProcessorConfig(file);
  return [file, ...names.map((name) => path.join(path.dirname(file), name)), ...(processor ? [processor] : [])];
}

async function openRemote(source: string, options: OpenOptions): Promise<ModelSource> {
  const { cacheDirectory, s3, fetching, inputShape } = options;
  invariant(cacheDirectory !== undefined, 'downloads need a cache folder');
  const address = parseSourceUrl(source, s3);
  const { file, shown, warning } = await fetchFile(address, { cacheDirectory, fetching });
  const warnings = warning === null ? [] : [warning];
  const siblingFile = async (name: string): Promise<string> => {
    const fetched = await fetchFile(siblingUrl(address, name), { cacheDirectory, fetching });
    warnings.push(`${fetched.shown} contains the weights of ${address.name} and is not pinned by a digest`);
    return fetched.file;
  };
  const model = await openOnnx(
    { what: `spec.model.source: ${shown}`, file, dataFile: siblingFile, processor: async () => null },
    inputShape,
  );
  return { ...model, origin: `the ONNX model ${shown}`, warnings: [...model.warnings, ...warnings] };
}
