// Runs the README's first example verbatim with the checkout's `thaw` script: a real model trains on real digits in
// three stages, and other commands load the trained model.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import { exampleDigits } from '@thaw/datasets/examples/digits.ts';
import { exampleModelSource } from '@thaw/fetching/packages/shipped.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { cacheDirectory, repositoryRoot } from '../../packages/setup/locations.mjs';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';

const run = promisify(execFile);
const thaw = path.join(repositoryRoot, 'thaw');
const job = path.join(repositoryRoot, 'examples', 'digits.yaml');

const folder = await temporaryFolder({ after });

describe('examples/digits.yaml', { skip: await skipWithoutEngine() }, () => {
  let env: NodeJS.ProcessEnv = {};
  let out = '';
  let stdout = '';
  let report: Report;

  before(async () => {
    env = { ...process.env, THAW_CACHE: await ownCache(path.join(folder, 'cache')) };
    ({ stdout } = await run(thaw, ['run', job], { cwd: folder, maxBuffer: 1 << 26, env }));
    out = path.join(folder, 'out', 'digits');
    report = await reportIn(out);
  });

  it('reaches the documented accuracy, with a third fewer errors than training only the head', (context) => {
    const { accuracy, headAccuracy } = accuraciesIn(report);
    context.diagnostic(`test accuracy ${accuracy}, head stage ${headAccuracy}, training ${report.seconds.training} s`);
    assert.ok(accuracy >= 0.94, `${accuracy}`);
    assert.ok(1 - accuracy <= (1 - headAccuracy) * (2 / 3), `${accuracy} vs. ${headAccuracy} for the head alone`);
  });

  it('prints the accuracy and a suggested next command when training ends', () => {
    assert.match(stdout, /accuracy 9\d\.\d %/);
    assert.match(stdout, /next: \S*thaw predict out\/digits FILE/);
  });

  it('leaves every frozen tensor bitwise unchanged', async () => {
    const source = await openModelSource(exampleModelSource, {
      baseDirectory: folder,
      cacheDirectory: cacheDirectory(env),
    });
    const result = readFloatTensors(Uint8Array.from(await readFile(resultFiles(out).safetensors)), 'the result');
    const changed = [...result].filter(([name, { data }]) => {
      const before = source.weights.get(name)?.data;
      return before && Buffer.compare(bytesOf(before), bytesOf(data)) !== 0;
    });
    const layers = new Set(changed.map(([name]) => name.split('/').slice(0, 2).join('/')));
    assert.ok(layers.size > 0);
    for (const layer of layers) assert.match(layer, /^backbone\/(block_16_|Conv_1)/);
    assert.ok(result.size - changed.length > 200, `${changed.length} of ${result.size} tensors changed`);
  });

  it('writes a model that `thaw predict` loads', async () => {
    const digit = path.join(folder, 'seven.png');
    await copyFile(path.join(await exampleDigits(cacheDirectory(env)), '7', '0000.png'), digit);
    const predicted = await run(thaw, ['predict', 'out/digits', 'seven.png', '--json'], { cwd: folder, env });
    const { label, probabilities } = JSON.parse(predicted.stdout) as {
      label: string;
      probabilities: Record<string, number>;
    };
    const total = Object.values(probabilities).reduce((sum, probability) => sum + probability, 0);
    assert.equal(label, '7');
    assert.ok(Math.abs(total - 1) < 1e-5);
  });
});

/** Test accuracy of the trained model, and validation accuracy of the first stage, which trains only the head. */
function accuraciesIn({ stages: [head], test: { accuracy = Number.NaN } }: Report) {
  return { accuracy, headAccuracy: head?.validation?.accuracy ?? Number.NaN };
}

function bytesOf({ buffer, byteOffset, byteLength }: Float32Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
