// Opens a trained model for export to other formats.

import { pathExists } from '@thaw/common/system/path-exists.ts';
import { withoutPackedAttention } from '@thaw/graph/packed-attention.ts';
import type { ExportableModel } from '@thaw/models/exportable-model.ts';
import { weightsDigest } from '@thaw/results/output-folder/final-weights.ts';
import { readJsonFile } from '@thaw/results/read-json-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { z } from 'zod';
import { openTrainedModel, type TrainedModel } from './open-trained-model.ts';

export type OpenedForExport = ExportableModel & Pick<TrainedModel, 'testViews'>;

/** Opens the model in the absolute path `out`. Throws the errors of openTrainedModel(). */
export async function openForExport(out: string): Promise<OpenedForExport> {
  const { task, graph, weights, labels, preprocessing, temperature, testViews } = await openTrainedModel(out);
  const files = resultFiles(out);
  const { tokenizer, ...settings } = preprocessing as { readonly tokenizer?: ExportableModel['tokenizer'] };
  const transformersConfig = (await pathExists(files.transformersConfig))
    ? await readJsonFile(files.transformersConfig, z.looseObject({}))
    : undefined;
  return {
    task,
    graph: withoutPackedAttention(graph),
    weights,
    weightsDigest: weightsDigest(weights),
    classes: labels,
    preprocessing: settings,
    temperature,
    testViews,
    tokenizer,
    transformersConfig,
  };
}
