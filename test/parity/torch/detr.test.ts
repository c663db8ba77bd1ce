// DETR matches transformers. test/parity/torch/detr.check.ts records detr.golden.json.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { writeTinyDetr } from '../../support/fixtures/tiny-detr.ts';
import { skipWithoutTensorflow } from '../../support/tensorflow.ts';
import { assertSameDetr, tinyCase, trainDetr } from './detr-training.ts';

const skip = await skipWithoutTensorflow();

it("DETR's outputs and training losses match the transformers library", { skip }, async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyDetr(folder);
  const golden = JSON.parse(await readFile(path.join(import.meta.dirname, 'detr.golden.json'), 'utf8'));
  assertSameDetr(await trainDetr(folder, tinyCase), golden);
});
