// Exports of small trained models give the same predictions in onnxruntime and TensorFlow as `thaw predict`.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { predictCommand } from '@thaw/cli/commands/predict.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import {
  exportedPredictions,
  exportPythons,
  type Program,
  predictionDistance,
} from '../../support/exported-predictions.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { type TinyResultOptions, writeTinyResult } from '../../support/fixtures/tiny-result.ts';
import { shapeChanges, writeShapes } from '../../support/fixtures/tiny-shapes.ts';
import { textClassChanges, writeTinyTexts } from '../../support/fixtures/tiny-texts.ts';
import { jsonLines } from '../../support/json-lines.ts';

const distanceMax = 1e-4;

const families: Readonly<Record<string, TinyResultOptions & { readonly files: readonly string[] }>> = {
  // The model's channel order differs from that of the exported input.
  pictures: {
    changes: {
      spec: { model: { input: { preset: undefined, range: [0, 1], mean: [0.1, 0.2, 0.3], channels: 'bgr' } } },
    },
    files: ['images/circle/000.png', 'images/stripes/001.png'],
  },
  texts: {
    changes: { spec: textClassChanges },
    write: writeTinyTexts,
    files: ['texts/calm/3.txt', 'texts/loud/11.txt'],
  },
  regions: {
    changes: { spec: shapeChanges('semanticSegmentation') },
    write: writeShapes,
    files: ['shapes/000.png'],
  },
};

const pythons = await exportPythons();
const skip = typeof pythons === 'string' ? pythons : false;
const folder = await temporaryFolder({ after });

async function predicted(own: string, files: readonly string[]): Promise<object[]> {
  const world = capturedWorld({ cwd: own, cacheDirectory: path.join(folder, 'cache') });
  await predictCommand(world).parseAsync(['out', ...files, '--json', '--engine', 'cpu'], { from: 'user' });
  const lines = jsonLines<{ file: string }>(world.stdoutText());
  return lines.map(({ file: _, ...fields }) => fields);
}

describe('exported models', { skip }, async () => {
  if (typeof pythons === 'string') return;
  const results = await Promise.all(
    Object.entries(families).map(async ([name, { files, ...options }]) => {
      const own = path.join(folder, name);
      const { out } = await writeTinyResult(own, { formats: ['onnx', 'savedModel'], ...options });
      return { name, asked: { out, folder: own, names: files }, expected: await predicted(own, files) };
    }),
  );
  for (const [program, python] of Object.entries(pythons)) {
    it(`give the same predictions in the ${program} runtime as with thaw predict`, async () => {
      const found = await exportedPredictions(program as Program, python, results.map(({ asked }) => asked)); // biome-ignore format: one line
      for (const [i, { name, expected }] of results.entries()) {
        const distance = predictionDistance(found[i], expected);
        assert.ok(distance <= distanceMax, `${name}: ${distance}: ${JSON.stringify([found[i], expected])}`);
      }
    });
  }
});
