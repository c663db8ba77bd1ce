// Writes a language model as the pipeline text-generation of transformers.js opens it: onnx/model.onnx, its weights
// beside it where they are too many for one file, and a config.json that tells of both.

import path from 'node:path';
import { parametersOf } from '@thaw/common/model/weights/parameters.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { makeFolder, writeFileBy } from '@thaw/common/system/write-file.ts';
import type { FinishedNetwork } from '../finished-network.ts';
import { protobufBytesMax, writePieces } from '../large-fields.ts';
import { writerProgram } from '../program/writer-program.ts';
import { transformersForm, writeConfig } from '../transformers/transformers-files.ts';
import { externalData } from './external-data.ts';
import { onnxFile } from './write-onnx.ts';

const doing = 'writing the model';

export interface WriterOptions {
  readonly metadata: Readonly<Record<string, string>>;
  /** Most bytes of weights in one file. */
  readonly fileBytesMax?: number;
}

export async function writeWriter(
  out: string,
  network: FinishedNetwork,
  { metadata, fileBytesMax = protobufBytesMax }: WriterOptions,
): Promise<void> {
  const { writerOnnx, transformersConfig } = resultFiles(out);
  const [folder, name] = [path.dirname(writerOnnx), path.basename(writerOnnx)];
  const fits = Float32Array.BYTES_PER_ELEMENT * parametersOf(network.graph.layers) <= fileBytesMax;
  const external = fits ? undefined : externalData(name, fileBytesMax);
  const model = onnxFile(writerProgram(network), metadata, external);
  await makeFolder(folder);
  // The graph comes last, so that there is none without its weights.
  for (const [file, pieces] of new Map([...(external?.files ?? []), [name, model]]))
    await writeFileBy(path.join(folder, file), doing, (temporary) => writePieces(temporary, pieces));
  const form = transformersForm(network);
  // Browsers look for a quantised file unless they are told. What the source has said here was of its own files.
  const forBrowsers = { dtype: 'fp32', use_external_data_format: external?.files.size ?? false };
  if (form) await writeConfig(transformersConfig, { ...form.config, 'transformers.js_config': forBrowsers });
}
