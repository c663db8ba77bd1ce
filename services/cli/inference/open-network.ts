// Opens a trained model for export to other formats.

import { access } from 'node:fs/promises';
import { withOneText } from '@thaw/common/model/texts-apart.ts';
import { readJsonFile } from '@thaw/common/results/read-json-file.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { weightsDigest } from '@thaw/coordinator/output/final-weights.ts';
import type { FinishedNetwork } from '@thaw/models/finished-network.ts';
import { z } from 'zod';
import { openResult } from './open-result.ts';

/** Opens the model in the absolute path `out`. Throws the errors of openResult(). */
export async function openNetwork(out: string): Promise<FinishedNetwork> {
  const { task, graph, weights, labels, preprocessing, temperature } = await openResult(out);
  const files = resultFiles(out);
  const isThere = (file: string): Promise<boolean> => access(file).then(() => true, () => false); // biome-ignore format: one question
  const { tokenizer, ...settings } = preprocessing as { readonly tokenizer?: FinishedNetwork['tokenizer'] };
  const transformersConfig = (await isThere(files.transformersConfig))
    ? await readJsonFile(files.transformersConfig, z.looseObject({}))
    : undefined;
  return {
    ...{ task, graph: withOneText(graph), weights, weightsDigest: weightsDigest(weights), classes: labels },
    ...{ preprocessing: settings, temperature, tokenizer, transformersConfig },
  };
}
