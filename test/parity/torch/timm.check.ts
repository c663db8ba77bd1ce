// Compares every supported timm architecture with timm, using random weights. With UPDATE_GOLDEN=1, Python first
// records its logits again. Takes 15 minutes. Memory grows with each model, so with less than 32 GB, run it in parts
// with PATTERN.
// Usage: `node --import tsx test/parity/torch/timm.check.ts [PATTERN]`

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { timmArchitectures } from '@thaw/models/families.ts';
import { distanceFrom, recordedModels } from '../../support/synthetic-timm.ts';
import { peftPython } from '../../support/torch.ts';

const tolerance = 1e-3;

if (process.env.UPDATE_GOLDEN === '1') {
  const python = await peftPython();
  assert.ok(typeof python !== 'string', String(python));
  const recorded = await python.run(path.join(import.meta.dirname, 'timm_models.py'), [...timmArchitectures.keys()]);
  await writeFile(path.join(import.meta.dirname, 'timm.golden.json'), recorded);
}
await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
const cases = [...(await recordedModels())].filter(([name]) => new RegExp(process.argv[2] ?? '').test(name));
const distances = cases.map(([name, recorded]) => {
  const distance = distanceFrom(name, recorded);
  console.log(`${name}: ${distance.toExponential(1)}`);
  return distance;
});
console.log(`${cases.length} models, max difference ${Math.max(...distances).toExponential(1)}`);

assert.ok(distances.every((distance) => distance <= tolerance), `expected at most ${tolerance}`); // biome-ignore format: one line
