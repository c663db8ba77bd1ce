import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { exampleModelSource } from '@thaw/fetching/packages/shipped.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { validateCommand } from './validate.ts';

const folder = await temporaryFolder({ after });
const cacheDirectory = await ownCache(path.join(folder, 'cache'));
const example = await readFile(fileURLToPath(new URL('../../examples/digits.yaml', import.meta.url)), 'utf8');
/** The example with a local model, which avoids a warning about the Hub. */
const digits = example.replace(exampleModelSource, 'example:nsfwjs-mobilenet-v2');

/** Validates digits.yaml, changed, as `job.yaml` in the working directory. */
async function validate(change: (job: string) => string, ...flags: string[]): Promise<CapturedWorld> {
  await writeFile(path.join(folder, 'job.yaml'), change(digits));
  const world = capturedWorld({ cwd: folder, cacheDirectory });
  await validateCommand(world).parseAsync(['job.yaml', ...flags], { from: 'user' });
  return world;
}

const same = (job: string): string => job;
const noModel = (job: string): string => job.replace('example:nsfwjs-mobilenet-v2', 'file:missing/model.json');

test("thaw validate summarizes a valid job's task, classes, splits and stages as text or JSON", async () => {
  const world = await validate(same);
  assert.match(
    world.stdoutText(),
    /^job\.yaml: valid: digits, imageClassification, 10 classes \(0: \d+, 1: \d+, .*, 9: \d+\), \d+ train \/ \d+ validation \/ \d+ test samples, 3 stages \(head, last-block, last-two-blocks\), sha256:[0-9a-f]{64}\n {2}format .*\n {2}labels .*\n {2}splits .*\n$/,
  );
  assert.equal(world.status(), 0);

  const line = world.stdoutText();
  const found = JSON.parse((await validate(same, '--json')).stdoutText()) as {
    samples: { train: number; validation: number; test: number };
    classSamples: { class: string; train: number }[];
    jobDigest: string;
  };
  const expected = { file: 'job.yaml', valid: true, name: 'digits', task: 'imageClassification' };
  assert.deepEqual({ ...found, ...expected }, found);
  const { train, validation, test } = found.samples;
  assert.equal(validation, test);
  assert.equal(train, 8 * test);
  assert.deepEqual(found.classSamples.map((one) => one.class).join(''), '0123456789');
  assert.equal(
    found.classSamples.reduce((sum, one) => sum + one.train, 0),
    train,
  );
  assert.ok(
    line.includes(
      `${train} train / ${validation} validation / ${test} test samples, 3 stages (head, last-block, last-two-blocks), ${found.jobDigest}\n`,
    ),
  );
});

test('thaw validate --syntax opens neither model nor data', async () => {
  const world = await validate(noModel, '--syntax');
  assert.match(world.stdoutText(), /^job\.yaml: valid: digits, imageClassification; .*not opened\n$/);
});

const shardsLine = digits.slice(0, digits.indexOf('shards: 8')).split('\n').length;
const misspelt = (job: string): string => job.replace('shards: 8', 'shard: 8');
const unknownKey = new RegExp(`^JobInvalid job\\.yaml:${shardsLine}:5: .*unknown key "shard".*shards`);

const refused: [string, (job: string) => string, string[], RegExp][] = [
  ['a misspelt key', misspelt, [], unknownKey],
  ['a misspelt key with --syntax', misspelt, ['--syntax'], unknownKey],
  [
    'contradictory fields with --syntax',
    (job) => job.replace(/replicas: \d+/, 'replicas: 9'),
    ['--syntax'],
    /^JobInvalid job\.yaml:\d+:\d+: spec\.trainers\.replicas: found 9/,
  ],
  ['a missing model', noModel, [], /^SourceNotFound .*missing.model\.json/],
  [
    'a layer pattern that matches nothing',
    (job) => job.replace("trainable: ['head/**']", "trainable: ['haed/**']"),
    [],
    /^JobInvalid job\.yaml:\d+:\d+: .*haed/,
  ],
];

for (const [what, change, flags, expected] of refused) {
  test(`thaw validate rejects ${what}, and gives the location`, async () => {
    await assert.rejects(validate(change, ...flags), (error) => {
      assert.ok(error instanceof ThawError);
      assert.match(`${error.code} ${error.message}`, expected);
      return true;
    });
  });
}

test('thaw validate names a missing job file', async () => {
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  const command = validateCommand(world).parseAsync(['none.yaml'], { from: 'user' });
  await assert.rejects(command, { name: 'ThawError(SourceNotFound)', message: /none\.yaml: no such file/ });
});

test('a GPU job is valid on a machine without a GPU, because it may be meant for a cluster', async () => {
  assert.match((await validate(same, '--gpus', '1')).stdoutText(), /^job\.yaml: valid/);
});
