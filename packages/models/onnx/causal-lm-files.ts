// Exports a language model for the text-generation pipeline of transformers.js: onnx/model.onnx, external data if the
// weights exceed one file, and a config.json that describes both.

import path from 'node:path';
import { makeFolder, writeAtomicWith } from '@thaw/common/system/write-file.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { doing, type ExportableModel } from '../exportable-model.ts';
import { protobufBytesMax, writePieces } from '../large-fields.ts';
import { causalLmProgram } from '../program/causal-lm-program.ts';
import { transformersForm, writeConfig } from '../transformers/transformers-files.ts';
import { externalData } from './external-data.ts';
import { onnxFile } from './write-onnx.ts';

export interface CausalLmOptions {
  readonly metadata: Readonly<Record<string, string>>;
  /** Maximum weight bytes per file. */
  readonly fileBytesMax?: number;
}

export async function writeCausalLm(
  out: string,
  trained: ExportableModel,
  { metadata, fileBytesMax = protobufBytesMax }: CausalLmOptions,
): Promise<void> {
  const { writerOnnx, transformersConfig } = resultFiles(out);
  const [folder, name] = [path.dirname(writerOnnx), path.basename(writerOnnx)];
  const fits = Float32Array.BYTES_PER_ELEMENT * parametersOf(trained.graph.layers) <= fileBytesMax;
  const external = fits ? undefined : externalData(name, fileBytesMax);
  const model = onnxFile(causalLmProgram(trained), metadata, external);
  await makeFolder(folder);
  // Write the graph last, so that it never exists without its weights.
  for (const [file, pieces] of new Map([...(external?.files ?? []), [name, model]]))
    await writeAtomicWith(path.join(folder, file), doing, (temporary) => writePieces(temporary, pieces));
  const form = transformersForm(trained);
  // In browsers, transformers.js defaults to a quantized file. The source's entry described the source's own files.
  const forBrowsers = { dtype: 'fp32', use_external_data_format: external?.files.size ?? false };
  if (form) await writeConfig(transformersConfig, { ...form.config, 'transformers.js_config': forBrowsers });
}
