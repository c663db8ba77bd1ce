// User errors in `thaw run`, and their messages. Errors that are detectable before training must be reported before any
// process starts or any file is written. bad-input.slow.test.ts covers errors that only a run can detect.

import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { mkdir, readdir, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runCommand } from '@thaw/cli/commands/run.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { runThaw } from '../support/thaw-process.ts';

interface Case {
  readonly what: string;
  /** Overrides for the tiny job, or the complete job file. */
  readonly job: Fields | string;
  readonly args?: readonly string[];
  readonly message: RegExp;
  /** Modifies the case's folder, which already contains the model and images. */
  readonly prepare?: (folder: string) => Promise<void>;
}

const spec = (changes: Fields): Fields => ({ spec: changes });
const stage = (changes: Fields): Fields => ({
  spec: { train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1, ...changes }] } } },
});

const cases: readonly Case[] = [
  {
    what: 'a misspelled key',
    job: spec({ train: { optimiser: { sgd: { learningRate: 0.1 } } } }),
    message:
      /error \[JobInvalid\] job\.yaml:\d+:\d+: spec\.train\.optimiser: found the unknown key "optimiser"; did you mean "optimizer"\?/,
  },
  {
    what: 'an unknown key',
    job: spec({ quux: 1 }),
    message:
      /error \[JobInvalid\] job\.yaml:\d+:\d+: spec\.quux: found the unknown key "quux"; expected task, defaults, model/,
  },
  {
    what: 'a wrong type',
    job: spec({ train: { microBatch: 'many' } }),
    message: /error \[JobInvalid\] job\.yaml:\d+:\d+: spec\.train\.microBatch: found "many"; expected a number/,
  },
  {
    what: 'invalid YAML',
    job: 'spec: [1, 2\nkind: x\n',
    message: /error \[JobInvalid\] job\.yaml:\d+:\d+: /,
  },
  {
    what: 'an unsupported task',
    job: spec({ task: 'speechRecognition' }),
    message:
      /error \[JobInvalid\] job\.yaml:\d+:\d+: spec\.task: found "speechRecognition"; expected imageClassification, /,
  },
  {
    what: 'an unknown apiVersion',
    job: { apiVersion: 'thaw.dev/v9' },
    message: /error \[JobInvalid\] job\.yaml:1:13: apiVersion: found "thaw\.dev\/v9"; expected thaw\.dev\/v1alpha1/,
  },
  {
    what: 'a selector that matches nothing',
    job: stage({ trainable: ['head/**', 'backbone/block9_*'] }),
    message:
      /error \[JobInvalid\] job\.yaml:\d+:\d+: spec\.train\.schedule\.stages\[0\]\.trainable\[1\]: .*"backbone\/block9_\*" matches no layer.*; .*backbone\/block1_bn/,
  },
  {
    what: 'only one class',
    job: {},
    message:
      /error \[DataInvalid\] job\.yaml:\d+:\d+: spec\.data\.source: .*only one class \("circle"\); expected two or more/,
    async prepare(folder) {
      for (const name of ['square', 'stripes']) await rm(path.join(folder, 'images', name), { recursive: true });
    },
  },
  {
    what: 'a truncated model',
    job: {},
    message: /error \[ModelInvalid\].*weights\.bin is truncated: \S+ ends at byte \d+, the file has 1000/,
    prepare: (folder) => truncate(path.join(folder, 'model', 'weights.bin'), 1000),
  },
  {
    what: 'an incompatible head',
    job: spec({ model: { head: [{ dense: { units: 4 } }] } }),
    message:
      /error \[HeadMismatch\] job\.yaml:\d+:\d+: spec\.model\.head\[0\]: head\/dense \(Dense\): found an input of shape \[6,6,16\]; expected a vector\. Put globalAveragePooling or flatten before it/,
  },
  {
    what: 'zero trainers',
    job: {},
    args: ['--trainers', '0'],
    message: /found "0"; expected a positive integer/,
  },
  {
    what: 'an output folder with unrelated files',
    job: {},
    message: /error \[OutputConflict\] .*out is not empty \(.*"thesis\.txt"\).*not a Thaw output folder/,
    async prepare(folder) {
      await mkdir(path.join(folder, 'out'));
      await writeFile(path.join(folder, 'out', 'thesis.txt'), 'mine');
    },
  },
  {
    what: 'an output path through a file',
    job: {},
    args: ['--out', 'job.yaml/out'],
    message: /error \[StorageFailed\] .*job\.yaml\/out: a part of the path is a file, not a folder/,
  },
];

const needsEngine = await skipWithoutEngine();

const template = await temporaryFolder({ after });

describe('thaw run reports bad input', { skip: needsEngine }, () => {
  let folders = 0;

  before(async () => {
    await writeTinyJob(path.join(template, 'whole'));
    await ownCache(path.join(template, 'cache'));
  });

  async function aFolder(job: Fields | string): Promise<string> {
    folders += 1;
    const folder = path.join(template, `case-${folders}`);
    cpSync(path.join(template, 'whole'), folder, { recursive: true });
    await writeFile(path.join(folder, 'job.yaml'), typeof job === 'string' ? job : aTinyJob(job));
    return folder;
  }

  for (const { what, job, args = [], message, prepare } of cases) {
    it(what, async () => {
      const folder = await aFolder(job);
      await prepare?.(folder);
      const had = await listing(folder);
      const { isRefused, stdout, stderr } = await refusal(folder, path.join(template, 'cache'), args);
      assert.match(oneLine(stderr), message);
      assert.ok(isRefused);
      assert.equal(stdout, '');
      assert.deepEqual(await listing(folder), had, 'something was written');
    });
  }

  it('a missing job file causes an error that names the file', async () => {
    const { status, stderr } = await runThaw(['run', 'jbo.yaml'], { cwd: await aFolder({}) });
    assert.equal(status, 1);
    assert.match(stderr, /error \[SourceNotFound\] .*jbo\.yaml: no such file; expected a job file/);
  });

  it('an invalid job file causes a JSON error on stdout if --json is set', async () => {
    const folder = await aFolder('kind: {');
    const { status, stdout, stderr } = await runThaw(['run', 'job.yaml', '--json'], { cwd: folder });
    const { kind, outcome, code } = JSON.parse(stdout) as Record<string, unknown>;
    assert.deepEqual([status, stderr, kind, outcome, code], [1, '', 'runEnded', 'failed', 'JobInvalid']);
  });
});

/** Runs the command in this process, because starting one process per case would dominate the test time. */
async function refusal(folder: string, cacheDirectory: string, args: readonly string[]) {
  const world = capturedWorld({ cwd: folder, cacheDirectory });
  const env = { ...process.env, THAW_CACHE: cacheDirectory };
  const command = runCommand({ ...world, env }).exitOverride();
  command.configureOutput({ writeErr: (text) => world.stderr.write(text) });
  process.chdir(folder); // messages show paths relative to the working directory
  const isParsed = await command.parseAsync(['job.yaml', ...args], { from: 'user' }).then(
    () => true,
    (thrown: Error) => {
      assert.equal(thrown.name, 'CommanderError', thrown.stack);
      return false;
    },
  );
  process.chdir(tmpdir());
  return { isRefused: !isParsed || world.status() !== 0, stdout: world.stdoutText(), stderr: world.stderrText() };
}

/** Lists the folder recursively, excluding the test's own temporary files. */
async function listing(folder: string): Promise<string[]> {
  return (await readdir(folder, { recursive: true })).filter((name) => !name.startsWith('tmp-')).sort();
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}
