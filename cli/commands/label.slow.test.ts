import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { before, describe, it } from 'node:test';
import { listSamplesAt } from '@thaw/datasets/list-samples.ts';
import { chosenWriter } from '@thaw/inference/labeling/label-inputs.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { jsonLines } from '../../test/support/json-lines.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { labelCommand } from './label.ts';
import { predictCommand } from './predict.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'thaw-label-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));

before(async () => {
  await writeTinyResult(path.join(folder, 'job'), { images: { perClass: 10 } });
  await writeFile(path.join(folder, 'torn.png'), 'no picture');
});

async function run(command: typeof labelCommand, ...args: string[]): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await command(world)
    .exitOverride()
    .parseAsync([...args, '--engine', 'cpu'], { from: 'user' });
  return world;
}

const label = (...args: string[]): Promise<CapturedWorld> => run(labelCommand, ...args);

interface Predicted {
  readonly file: string;
  readonly label: string;
  readonly probabilities: Readonly<Record<string, number>>;
}

/** The model's predictions, with the smallest margin between two classes first. */
async function predictedInOrder(): Promise<Predicted[]> {
  const said = await run(predictCommand, 'job/out', 'job/images', '--json');
  const lines = jsonLines<Predicted>(said.stdoutText());
  const marginOf = ({ probabilities }: Predicted): number => {
    const [first = 0, second = 0] = Object.values(probabilities).sort((a, b) => b - a);
    return first - second;
  };
  return lines.toSorted((a, b) => marginOf(a) - marginOf(b));
}

it('thaw label writes a CSV dataset with the least confident predictions first', async () => {
  const world = await label('job/out', 'job/images', '--to', 'lists/todo', '--as', 'csv');
  assert.match(world.stdoutText(), /^30 images in lists\/todo\.csv as csv, .* first\n$/);
  const place = path.join(folder, 'lists/todo.csv');
  const { samples } = await listSamplesAt(place, 'DATA', { of: imageModality });
  const read = samples.map(({ file, label }) => `${path.relative(folder, file)} ${label}`);
  assert.deepEqual(
    read,
    (await predictedInOrder()).map(({ file, label }) => `${file} ${label}`),
  );
});

it('thaw label copies images into class folders by default if the model was trained on class folders', async () => {
  await label('job/out', 'job/images', '--to', 'sorted', '--limit', '5');
  const first = (await predictedInOrder()).slice(0, 5);
  const written = (await readdir(path.join(folder, 'sorted'), { recursive: true })).filter((name) => /png$/.test(name));
  const wanted = first.map(({ file, label }) => path.join(label, path.relative('job/images', file)));
  assert.deepEqual(written.sort(), wanted.sort());
  const [one = ''] = wanted;
  const [, ...original] = one.split(path.sep);
  assert.deepEqual(
    await readFile(path.join(folder, 'sorted', one)),
    await readFile(path.join(folder, 'job/images', ...original)),
  );
});

it('thaw label exits with 1 and creates no output folder if no input file is readable', async () => {
  const world = await label('job/out', 'torn.png', '--to', 'none');
  assert.deepEqual([world.status(), world.stdoutText()], [1, '']);
  assert.match(world.stderrText(), /torn\.png cannot be decoded/);
  assert.equal(
    (await readdir(folder)).some((name) => name.startsWith('none')),
    false,
  );
});

describe('thaw label rejects', () => {
  before(async () => {
    await mkdir(path.join(folder, 'full'));
    await writeFile(path.join(folder, 'full/corrected.csv'), '');
  });
  for (const [what, args, code, message] of [
    ['a non-empty output folder', ['--to', 'full'], 'OutputConflict', /--to full: .*new folder/],
    ['a format meant for another task', ['--to', 'a', '--as', 'coco'], 'NotSupported', /expected folders, csv/],
  ] as const) {
    it(what, () => assert.rejects(label('job/out', 'job/images', ...args), { code, message }));
  }
});

it('the label format defaults to the format of the training data, or else to CSV', async () => {
  for (const [task, labelForm, isRequested, name] of [
    ['imageClassification', 'folders', 'CSV', 'csv'],
    ['imageClassification', 'folders', undefined, 'folders'],
    ['imageClassification', undefined, undefined, 'csv'],
    ['textClassification', 'doccano', undefined, 'doccano'],
  ] as const) {
    assert.equal((await chosenWriter({ task, labelForm }, isRequested)).name, name);
  }
});

it('thaw label rejects an output format that is misspelled or unsuitable for images', async () => {
  const expected = 'for task imageClassification; expected folders, csv';
  for (const [isRequested, hint] of [
    ['doccano', ''],
    ['folder', '; did you mean folders?'],
  ]) {
    const message = `--as: found "${isRequested}" ${expected}${hint}`;
    await assert.rejects(chosenWriter({ task: 'imageClassification' }, isRequested), { code: 'NotSupported', message });
  }
});
