// Writes OUT/model: the graph, and the model in each requested format. Every file is written atomically.

import { copyFile } from 'node:fs/promises';
import path from 'node:path';
import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import { writeAtomicWith, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import { headInput } from '@thaw/graph/head.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import { stopTokensOf, type TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';
import { doing, type ExportableModel } from './exportable-model.ts';
import { writeGguf } from './gguf/gguf-files.ts';
import { writeKerasArchive } from './keras/write-archive.ts';
import { writeKerasH5 } from './keras/write-h5.ts';
import { weightsFileName, writeLayersModel } from './keras/write-layers-model.ts';
import { writePieces } from './large-fields.ts';
import { writeOnnx } from './onnx/onnx-files.ts';
import { modelProgram } from './program/model-program.ts';
import { savedModelFile } from './saved-model/write-saved-model.ts';
import { readModelJson } from './sources/model-file.ts';
import { writeForTimm, writeTransformersFolder } from './torch/torch-files.ts';
import { writeForTransformers } from './transformers/transformers-files.ts';

export interface ExportOptions {
  readonly formats: Iterable<Format>;
  /** When the job ended, in milliseconds since 1970. */
  readonly endedAt: number;
}

/** Writes Thaw's own graph file, the tokenizer and the requested formats. */
export async function writeModel(out: string, model: ExportableModel, options: ExportOptions): Promise<void> {
  const { task, graph, tokenizer } = model;
  const files = resultFiles(out);
  await writeJsonAtomic(files.graph, graph, doing);
  if (tokenizer) {
    await copyFile(tokenizer.tokenizer, files.tokenizer);
    await writeTokenizerConfig(tokenizer, files.tokenizerConfig, labelRulesOf(task).textLayout === 'conversation');
  }
  const { chat } = model.preprocessing as Partial<TextSettings>;
  // Omit the source's sampling settings, which would make other runtimes generate different text than Thaw.
  if (chat) await writeJsonAtomic(files.generationConfig, { eos_token_id: stopTokensOf(chat) }, doing);
  await writeFormats(out, model, options);
}

/** Writes tokenizer_config.json, with the changes that transformers needs to tokenize exactly like Thaw. */
async function writeTokenizerConfig(source: TokenizerFiles, file: string, isChat: boolean): Promise<void> {
  const { openTokenizer } = await import('@thaw/tasks/modalities/texts/tokenize.ts');
  const { endToken, dividesNumbers } = await openTokenizer(source);
  const settings = (await readModelJson(source.config)) as { readonly tokenizer_class?: string };
  // transformers 5 rebuilds tokenizers of this class and drops per-digit splitting, which SmolLM2 uses.
  const isRebuilt = dividesNumbers && /^GPT2Tokenizer(Fast)?$/.test(settings.tokenizer_class ?? '');
  const changes = {
    // Not for chat: the template might render eos_token, but the model was trained on conversations without it.
    ...(endToken && !endToken.isNamed && !isChat && { eos_token: endToken.name }),
    ...(isRebuilt && {
      tokenizer_class: 'PreTrainedTokenizerFast',
      model_input_names: ['input_ids', 'attention_mask'],
    }),
  };
  if (Object.keys(changes).length === 0) return copyFile(source.config, file);
  await writeJsonAtomic(file, { ...settings, ...changes }, doing);
}

/** Writes the model in each format. Existing files of other formats remain. */
export async function writeFormats(
  out: string,
  model: ExportableModel,
  { formats, endedAt }: ExportOptions,
): Promise<void> {
  const { graph, weights, weightsDigest, classes, preprocessing } = model;
  const files = resultFiles(out);
  const metadata = { labels: classes, preprocessing, cut: kerasName(headInput(graph)), weightsDigest };
  const content = { graph, weights, metadata };
  // ONNX comes last, because it extends the config.json that the safetensors export also writes.
  for (const format of [...new Set(formats)].sort((a, b) => Number(a === 'onnx') - Number(b === 'onnx'))) {
    switch (format) {
      case 'tfjs': {
        const { modelJson, weightPieces } = writeLayersModel(graph, weights, metadata);
        const shard = path.join(files.modelFolder, weightsFileName);
        await writeAtomicWith(shard, doing, (temporary) => writePieces(temporary, weightPieces));
        await writeJsonAtomic(files.modelJson, modelJson, doing);
        break;
      }
      case 'safetensors': {
        if (await writeForTransformers(out, model)) break;
        const texts = Object.entries(metadata).map(([key, value]) => [key, JSON.stringify(value)]);
        await writeSafetensorsFile(files.safetensors, weights, Object.fromEntries(texts));
        break;
      }
      case 'h5':
        await writeAtomicWith(files.kerasH5, doing, (temporary) => writeKerasH5(temporary, content));
        break;
      case 'keras':
        await writeAtomicWith(files.kerasArchive, doing, (temporary) =>
          writeKerasArchive(temporary, content, new Date(endedAt)),
        );
        break;
      case 'onnx':
        await writeOnnx(out, model);
        break;
      case 'savedModel': {
        const pieces = savedModelFile(modelProgram(model, 'bytes'));
        await writeAtomicWith(files.savedModel, doing, (temporary) => writePieces(temporary, pieces));
        break;
      }
      case 'timm':
        await writeForTimm(out, model);
        break;
      case 'transformers':
        await writeTransformersFolder(out, model);
        break;
      case 'gguf':
        await writeGguf(out, model);
        break;
      default:
        assertNever(format, 'format');
    }
  }
}
