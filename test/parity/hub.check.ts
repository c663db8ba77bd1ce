// Compares Hub models in Thaw with timm and transformers on twenty images. Prints the logit differences for the same
// pixels, and for each side's own preprocessing. With UPDATE_GOLDEN=1 and no arguments, it records the reference for
// test/parity/hub.parity.ts.
// Usage: `node --import tsx test/parity/hub.check.ts [IMAGE…]`

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { emojiFiles, hubFolder, hubModels, logitsOf, openHubClassifier, pixelsOf } from '../support/hub-logits.ts';
import { peftPython } from '../support/torch.ts';

const tolerance = 1e-3;
/** Sampling stride of the recorded logits. */
const step = 53;

const given = process.argv.slice(2);
const python = await peftPython();
assert.ok(typeof python !== 'string', String(python));
const files = given.length > 0 ? given : await emojiFiles();
await createEngine({ kind: 'tensorflow', threads: 2, gpus: 0 });
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-hub-'));
const golden: Record<string, { commit: string | undefined; step: number; logits: number[][] }> = {};
try {
  for (const name of hubModels) {
    const classifier = await openHubClassifier(name);
    const pixels = await pixelsOf(files, classifier);
    const ours = logitsOf(classifier, pixels);
    const [bytes, out] = [path.join(folder, 'pixels'), path.join(folder, 'logits')];
    await writeFile(bytes, Buffer.concat(pixels));
    const script = path.join(import.meta.dirname, 'hub_logits.py');
    await python.run(script, [name, await hubFolder(name, folder), bytes, JSON.stringify(files), out]);
    const theirs = rowsOf(await readFile(out), 2 * files.length);
    const [same, own] = [theirs.slice(0, files.length), theirs.slice(files.length)];
    const apart = Math.max(...distances(ours, same));
    const deviation = Math.sqrt(same.flat().reduce((sum, value) => sum + value * value, 0) / same.flat().length);
    const agreeing = ours.filter((row, i) => best(row) === best(own[i] as number[])).length;
    console.log(
      `${name}: max difference ${apart.toExponential(1)} on the same pixels (logit RMS ${deviation.toFixed(1)}); ` +
        `with separate preprocessing ${Math.max(...distances(ours, own)).toFixed(3)}, the same top class for ${agreeing} of ${files.length}`,
    );
    assert.ok(apart <= tolerance, `${name}: difference ${apart}; expected at most ${tolerance}`);
    const logits = same.map((row) => row.filter((_, i) => i % step === 0).map((value) => Number(value.toFixed(5))));
    golden[name] = { commit: classifier.model.pretrained?.commit, step, logits };
  }
} finally {
  await rm(folder, { recursive: true });
}
if (process.env.UPDATE_GOLDEN === '1' && given.length === 0) {
  const rows = JSON.stringify(golden, null, 1).replace(/\n {4,}(?=[-\d\]])/g, '');
  await writeFile(path.join(import.meta.dirname, 'hub.golden.json'), `${rows}\n`);
}

function rowsOf(bytes: Buffer, count: number): number[][] {
  const all = new Float32Array(new Uint8Array(bytes).buffer);
  const length = all.length / count;
  return Array.from({ length: count }, (_, i) => [...all.subarray(i * length, (i + 1) * length)]);
}

function distances(a: readonly Float32Array[], b: readonly (readonly number[])[]): number[] {
  return a.map((row, i) => Math.max(...row.map((value, j) => Math.abs(value - (b[i]?.[j] ?? Number.NaN)))));
}

function best(row: ArrayLike<number>): number {
  return Array.from(row).reduce((at, value, i, all) => (value > (all[at] as number) ? i : at), 0);
}
