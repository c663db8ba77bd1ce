// Opens a trained model for export to other formats.

import { access } from 'node:fs/promises';
import { withoutPackedAttention } from '@thaw/common/model/packed-attention.ts';
import { readJsonFile } from '@thaw/common/results/read-json-file.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { weightsDigest } from '@thaw/coordinator/output/final-weights.ts';
import type { ExportableModel } from '@thaw/models/exportable-model.ts';
import { z } from 'zod';
import { openTrainedModel } from './open-trained-model.ts';

/** Opens the model in the absolute path `out`. Throws the errors of openTrainedModel(). */
export async function openForExport(out: string): Promise<ExportableModel> {
  const { task, graph, weights, labels, preprocessing, temperature } = await openTrainedModel(out);
  const files = resultFiles(out);
  const exists = (file: string): Promise<boolean> => access(file).then(() => true, () => false); // biome-ignore format: one question
  const { tokenizer, ...settings } = preprocessing as { readonly tokenizer?: ExportableModel['tokenizer'] };
  const transformersConfig = (await exists(files.transformersConfig))
    ? await readJsonFile(files.transformersConfig, z.looseObject({}))
    : undefined;
  return {
    ...{ task, graph: withoutPackedAttention(graph), weights, weightsDigest: weightsDigest(weights), classes: labels },
    ...{ preprocessing: settings, temperature, tokenizer, transformersConfig },
  };
}
