import assert from 'node:assert/strict';
import { access, appendFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { textClassChanges, writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { exportCommand } from './model-export.ts';

const folder = await temporaryFolder({ after });
before(async () => {
  await writeTinyResult(path.join(folder, 'pictures'), { formats: ['safetensors'] });
  const texts = { changes: { spec: textClassChanges }, write: writeTinyTexts };
  await writeTinyResult(path.join(folder, 'texts'), { formats: ['safetensors'], ...texts });
});

async function exported(...args: string[]): Promise<string[]> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  await exportCommand(world).exitOverride().parseAsync(args, { from: 'user' });
  return world.stdoutText().trim().split('\n');
}

it('thaw model export converts a trained model to other formats, and prints the path of each', async () => {
  const before = await openTrainedModel(path.join(folder, 'pictures', 'out'));
  const written = await exported('pictures/out', '--format', 'onnx,keras', '--format', 'savedModel, onnx');
  assert.deepEqual(written, ['model.onnx', 'model.keras', 'saved_model'].map((name) => `pictures/out/model/${name}`)); // biome-ignore format: one line
  for (const file of written) await access(path.join(folder, file));
  const config = JSON.parse(await readFile(path.join(folder, 'pictures/out/model/config.json'), 'utf8'));
  assert.deepEqual(config.id2label, { 0: 'circle', 1: 'square', 2: 'stripes' });
  assert.deepEqual(await openTrainedModel(path.join(folder, 'pictures', 'out')), before);
});

it("thaw model export adds the format to the model card, and keeps its owner's text", async () => {
  const card = path.join(folder, 'pictures/out/README.md');
  await appendFile(card, 'Ask Ann before you ship this.\n');
  assert.doesNotMatch(await readFile(card, 'utf8'), /model\.h5/);
  await exported('pictures/out', '--format', 'h5');
  assert.match(await readFile(card, 'utf8'), /^- Keras 2 and 3: .*model\.h5.*^Ask Ann/ms);
});

it('thaw model export writes nothing if one requested format cannot represent the model', async () => {
  await assert.rejects(exported('texts/out', '--format', 'onnx,h5'), {
    code: 'NotSupported',
    message: /^--format: h5 .*backbone\/places .* safetensors, onnx or savedModel$/,
  });
  await assert.rejects(access(path.join(folder, 'texts/out/model/model.onnx')));
  assert.deepEqual(await exported('texts/out', '--format', 'onnx'), ['texts/out/model/model.onnx']);
});

it('thaw model export rejects an unknown format, and a folder without a trained model', async () => {
  await assert.rejects(exported('pictures/out', '--format', 'pickle'), {
    message: /found "pickle"; expected one of tfjs/,
  });
  await assert.rejects(exported('pictures', '--format', 'onnx'), { code: 'SourceNotFound' });
});
