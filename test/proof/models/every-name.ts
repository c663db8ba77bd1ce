// Every network that Thaw knows by timm's name beside timm, with made weights. By hand, in a quarter of an hour:
// `node --import tsx test/proof/models/every-name.ts [PATTERN]`. With UPDATE_GOLDEN=1 it first has Python record its
// logits again. It ends by counting the names of names.txt that are known, for which it asks no hub. Memory grows
// with every network, so that on less than 32 GB they are best run in parts, by PATTERN.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { timmNetworks } from '@thaw/models/torch/families.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { distanceFrom, recordedNetworks } from '../../support/made-timm.ts';
import { peftPython } from '../../support/torch.ts';

const tolerance = 1e-3;
const parity = path.join(import.meta.dirname, '../../parity/torch');

if (process.env.UPDATE_GOLDEN === '1') {
  const python = await peftPython();
  assert.ok(typeof python !== 'string', String(python));
  const recorded = await python.run(path.join(parity, 'timm_networks.py'), [...timmNetworks.keys()]);
  await writeFile(path.join(parity, 'timm.golden.json'), recorded);
}
await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
const cases = [...(await recordedNetworks())].filter(([name]) => new RegExp(process.argv[2] ?? '').test(name));
const distances = cases.map(([name, recorded]) => {
  const distance = distanceFrom(name, recorded);
  console.log(`${name}: ${distance.toExponential(1)}`);
  return distance;
});
console.log(`${cases.length} networks, at most ${Math.max(...distances).toExponential(1)} apart`);

const lines = (await readFile(path.join(import.meta.dirname, 'names.txt'), 'utf8')).split('\n');
const wanted = lines.flatMap((line) => /^timm\/([^.]+)/.exec(line)?.[1] ?? []);
const unknown = wanted.filter((name) => !timmNetworks.has(name));
console.log(`${wanted.length - unknown.length} of ${wanted.length} are known by name; not ${unknown.join(', ')}`);
assert.ok(distances.every((distance) => distance <= tolerance), `expected at most ${tolerance}`); // biome-ignore format: one line
