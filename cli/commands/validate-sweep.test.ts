// Tests the output of `thaw validate` for a sweep and its small job.
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { aSweepFile } from '../sweep/testing/stored-sweep.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { validateCommand } from './validate.ts';

const cwd = await temporaryFolder({ after });
const train = { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] } };
await writeTinyJob(cwd, { images: { perClass: 10, classes: ['a', 'b'], size: 8 }, changes: { spec: { train } } });
await writeFiles(cwd, { 'seeds.yaml': aSweepFile({ parameters: { 'train.seed': { values: [1, 2] } } }) });

async function validate(...args: string[]): Promise<string> {
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  await validateCommand(world).parseAsync(args, { from: 'user' });
  return world.stdoutText();
}

test("thaw validate prints a valid sweep's name and number of trials", async () => {
  assert.equal(await validate('seeds.yaml'), 'seeds.yaml: valid: seeds, a sweep of 2 trials\n');
  const { file, valid, name, trials, text } = JSON.parse(await validate('seeds.yaml', '--json'));
  assert.deepEqual([file, valid, name, trials, text], ['seeds.yaml', true, 'seeds', 2, undefined]);
});

test('thaw validate accepts a job with few samples, and prints each warning on its own line', async () => {
  const expected =
    /, 16 train \/ 2 validation \/ 2 test samples, 1 stage \(head\), sha256:\w+\n( {2}.*\n)+(warning: [a-z\d].{20,}\n)+$/;
  assert.match(await validate('job.yaml'), expected);
  const json = { file: 'job.yaml', valid: true, name: 'tiny', task: 'imageClassification' };
  assert.deepEqual(JSON.parse(await validate('job.yaml', '--syntax', '--json')), json);
});

test('thaw validate --syntax finds mistakes in a sweep file without opening its model or data', async () => {
  const withData = (field: string) => validate('seeds.yaml', '--syntax', '--set', `data.${field}=file:gone`);
  assert.match(await withData('source'), /^seeds\.yaml: valid: seeds, a sweep; .*not opened\n$/);
  await assert.rejects(withData('sorce'), { code: 'JobInvalid' });
});

test('thaw validate resolves data paths relative to the job file, not the working directory', async () => {
  const world = capturedWorld({ cwd: path.join(cwd, 'images'), cacheDirectory: path.join(cwd, 'cache') });
  const split = 'data.split={train: 0.5, validation: 0.3, test: 0.2}';
  await validateCommand(world).parseAsync(['../job.yaml', '--set', split], { from: 'user' });
  assert.match(world.stdoutText(), /^\.\.\/job\.yaml: valid: .*, 10 train \/ 6 validation \/ 4 test samples, /);
});
