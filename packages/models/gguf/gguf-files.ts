// Exports a language model as GGUF for llama.cpp, with a Modelfile for Ollama. Weights stay float32, so outputs match
// the trained model's. llama.cpp's own tool can quantize the file.

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { writeAtomicWith, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { doing, type ExportableModel } from '../exportable-model.ts';
import { transformerFamilies } from '../families.ts';
import { writePieces } from '../large-fields.ts';
import { modelText } from '../sources/model-file.ts';
import { exportedConfig } from '../transformers/exported-config.ts';
import type { TextFacts } from '../transformers/family.ts';
import { ggufChunks } from './gguf-file.ts';
import { type GgufLayout, ggufTensors } from './gguf-layout.ts';
import { vocabularyProblem } from './gguf-vocabulary.ts';
import { modelfile } from './modelfile.ts';

/** The value of `general.file_type` for a file whose tensors all are float32. */
const allFloat32 = 0;

type Model = Pick<ExportableModel, 'graph' | 'transformersConfig' | 'tokenizer'>;

/** Returns why the model cannot be exported, as a clause that follows "a model …", or null if it can. */
export function ggufProblem(model: Model): string | null {
  const form = layoutOf(model);
  if (typeof form === 'string') return form;
  const { tokenizer: files } = model;
  return files ? vocabularyProblem(JSON.parse(modelText(readFileSync(files.tokenizer), files.tokenizer))) : null;
}

function layoutOf({ graph, transformersConfig: source }: Model): { facts: TextFacts; layout: GgufLayout } | string {
  const facts = (source && exportedConfig(graph, source, [])?.facts) as TextFacts | undefined;
  const layout = facts?.family.gguf?.(facts);
  if (typeof layout === 'string') return `with ${layout}, which llama.cpp does not support for ${facts?.family.title}`;
  if (facts && layout) return { facts, layout };
  const titles = transformerFamilies.filter((family) => 'gguf' in family && family.gguf).map(({ title }) => title);
  return `that is not a complete language model of a supported family (${titles.join(', ')})`;
}

/** Writes both files. The model must have passed ggufProblem(). */
export async function writeGguf(out: string, model: ExportableModel): Promise<void> {
  const form = layoutOf(model);
  invariant(typeof form !== 'string' && model.tokenizer !== undefined, 'the model can be exported as GGUF');
  const { facts, layout } = form;
  const { ggufTokenizer } = await import('./gguf-tokenizer.ts');
  const { chat } = model.preprocessing as TextSettings;
  const tokenizer = await ggufTokenizer(model.tokenizer, facts.tokens, chat);
  const hyperparameters = Object.entries({
    context_length: { whole: facts.positions },
    block_count: { whole: facts.blocks },
    embedding_length: { whole: facts.width },
    feed_forward_length: { whole: facts.inner },
    'attention.head_count': { whole: facts.heads },
    ...layout.settings,
  });
  const settings = {
    'general.architecture': layout.architecture,
    'general.file_type': { whole: allFloat32 },
    'thaw.weights_digest': model.weightsDigest,
    ...Object.fromEntries(hyperparameters.map(([key, value]) => [`${layout.architecture}.${key}`, value])),
    ...tokenizer.settings,
  };
  const files = resultFiles(out);
  const pieces = ggufChunks(settings, ggufTensors(model.graph, model.weights, layout));
  await writeAtomicWith(files.gguf, doing, (temporary) => writePieces(temporary, pieces));
  await writeFileAtomic(files.modelfile, modelfile({ ...tokenizer, file: path.basename(files.gguf) }), doing);
}
