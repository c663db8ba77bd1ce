// Trains one model of each kind with random weights through `thaw run`, frozen and then unfrozen. One, two and four
// trainers must give bitwise identical weights. Each model is then trained with adapters. Takes 15 minutes.
// Usage: `node --import tsx test/proof/models/determinism.ts [PATTERN]`

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { trainedBy } from '../../support/determinism.ts';
import {
  adapterStages,
  syntheticFamilies,
  unfreezingStages,
  writeFamilyJob,
} from '../../support/fixtures/synthetic-family.ts';

const families = Object.keys(syntheticFamilies) as (keyof typeof syntheticFamilies)[];
for (const family of families.filter((name) => new RegExp(process.argv[2] ?? '').test(name))) {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-family-'));
  try {
    await writeFamilyJob(folder, family, unfreezingStages(family.startsWith('MobileNet') ? 3 : 2));
    const { weightsDigest } = await trainedBy([1, 2, 4], folder);
    await writeFamilyJob(folder, family, adapterStages);
    await trainedBy([1], folder, { out: 'adapted' });
    assert.ok(
      existsSync(resultFiles(path.join(folder, 'adapted-1')).adapterWeights),
      `${family}: missing PEFT adapter weights`,
    );
    console.log(`${family}: ${weightsDigest.slice(0, 15)} with 1, 2 and 4 trainers; adapter training works`);
  } finally {
    await rm(folder, { recursive: true });
  }
}
