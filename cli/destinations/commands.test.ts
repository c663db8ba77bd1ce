// Gives commands one of their inputs, or an unusable path, as the destination.

import assert from 'node:assert/strict';
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { appendFile, cp, symlink } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { allCommands } from '../program/all-commands.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { jobFiles } from './job-inputs.ts';
import { protectFromPruning, requireRunDestination } from './run-destination.ts';

const [cwd, cacheDirectory] = [await temporaryFolder({ after }), await temporaryFolder({ after })];
const at = (name: string): string => path.join(cwd, name);
const { prepared } = await writeTinyResult(cwd);
const table = 'path,label\nimages/circle/000.png,a\nout/logs/a.png,b\nmissing.png,b\n';
await writeFiles(cwd, {
  'table.csv': table,
  'table-00000-of-00001.csv': table,
  'job.log': aTinyJob(),
  'out/logs/a.png': 'image',
  'out/best.yaml': aTinyJob(),
  'sweep.yaml':
    'kind: FineTuneSweep\nspec: {job: job.yaml, parameters: {model.source: {values: [file:model, file:out]}}}',
});
await symlink('out', at('alias'));
await symlink('nowhere/a.csv', at('broken'));
await cp(at('images'), at('out/images'), { recursive: true });

/** Returns the command's messages. */
async function thaw(line: string): Promise<string> {
  const world = capturedWorld({ cwd, cacheDirectory });
  return allCommands(world)
    .parseAsync(line.split(' '), { from: 'user' })
    .then(
      () => world.stdoutText() + world.stderrText(),
      (thrown) => `[${toThawError(thrown).code}] ${thrown}`,
    );
}

const stamps = () =>
  readdirSync(cwd, { recursive: true, encoding: 'utf8' }).map((name) => [name, lstatSync(at(name)).mtimeMs]);

for (const [line, input] of [
  ['predict out table.csv --csv table.csv', 'table.csv'],
  ['predict out table.csv --csv images/circle/000.png', 'images/circle/000.png'],
  ['predict out table-00000-of-00001.csv --csv table.csv --part 0/1', 'table-00000-of-00001.csv'],
  ['predict out images --csv alias/labels.json', 'out/labels.json'],
  ['data check job.yaml --list job.yaml', 'job.yaml'],
  ['data check job.yaml --preview model/model.json', 'model'],
  ['data check job.yaml --set data.source=table.csv --list table.csv', 'table.csv'],
  ['data check job.yaml --set data.source=table.csv --list alias/logs/a.png', 'out/logs/a.png'],
  ['runs compare out -o alias/report.json', 'out/report.json'],
  ['run job.yaml --overwrite --set model.source=alias', 'alias/model/'],
  ['run job.yaml --overwrite --set data.source=table.csv', 'out/logs/a.png'],
  ['run out/best.yaml --overwrite', 'out/best.yaml'],
  ['run out/best.yaml --folds 3 --out alias --overwrite', 'out/best.yaml'],
  ['run sweep.yaml --out out --overwrite', 'out/model/'],
  ['run job.log --out job --detach', 'job.log'],
] as const) {
  it(`thaw ${line} leaves its input alone`, async () => {
    const before = stamps();
    assert.match(await thaw(line), new RegExp(`OutputConflict.*input\\s+\\S*${input}`, 's'));
    assert.deepEqual(stamps(), before);
  });
}

for (const [line, code] of [
  ['data check job.yaml --list out/new/a --preview alias/new/a', 'OutputConflict'],
  ['data check missing.yaml --list broken', 'StorageFailed'],
  ['run job.yaml --set data.source=missing --out table.csv/out', 'StorageFailed'],
  ['run job.yaml --set data.source=missing --out images', 'OutputConflict'],
] as const) {
  it(`thaw ${line} checks its destination first`, async () => assert.match(await thaw(line), new RegExp(code)));
}

for (const [line, file] of [
  ['predict out images --csv mine/a.csv', 'mine/a.csv'],
  ['data check job.yaml --list mine/b.csv', 'mine/b.csv'],
  ['data check job.yaml --preview mine/a.html', 'mine/a.html'],
  ['runs compare out -o mine/b.html', 'mine/b.html'],
  ['embed out images --out mine/a.npy', 'mine/a.npy'],
  ['embed out images --out mine/a.parquet', 'mine/a.parquet'],
  ['nearest a.npy images --page mine/c.html', 'mine/c.html'],
  ['label out images --as csv --to mine/c.csv', 'mine/c.csv'],
  ['debug bundle out -o mine/a.zip', 'mine/a.zip'],
  ['certs mine', 'mine/ca.pem'],
  ['init images', 'images.yaml'],
  ['k8s images push localhost/a --overlay mine', 'mine/kustomization.yaml'],
  ['run job.yaml --out mine --overwrite', 'mine/report.html'],
] as const) {
  it(`thaw ${line} leaves a user's file alone`, async () => {
    await writeFiles(cwd, { [file]: '<!doctype html>' });
    const before = stamps();
    assert.match(await thaw(line), /\[(OutputConflict|StorageFailed|SetupMissing)\]/);
    assert.deepEqual(stamps(), before);
  });
}

it('thaw predict replaces its own table, but not after it was corrected', async () => {
  const line = 'predict out images/circle --csv predicted/a.csv';
  for (const _ of [1, 2]) assert.match(await thaw(line), /10 predictions/);
  await appendFile(at('predicted/a.csv'), '"another.png","square"\n');
  assert.match(await thaw(line), /OutputConflict.*has been edited/s);
});

it('thaw data check creates folders, and replaces its own files in the dataset', async () => {
  const line =
    'data check job.yaml --set data.source=out/images --list out/images/.a/a.csv --preview out/images/.b/b.html';
  for (const _ of [1, 2]) assert.match(await thaw(line), /wrote a preview/);
  assert.ok(existsSync(at('out/images/.a/a.csv')));
});

const world = capturedWorld({ cwd, cacheDirectory });
const jobWith = (setting: string) => jobFiles(world, parseJobFile(aTinyJob(), 'job.yaml', [setting]), 'job.yaml');

it('a run may read the files in its output folder that it does not replace', () =>
  requireRunDestination(world, at('out'), jobWith('data.source=out/images')));

for (const [data, out] of [
  ['flat', 'flat/run'],
  ['nested', 'nested/out/run'],
] as const) {
  it(`the output folder ${out} does not become part of its dataset`, async () => {
    await cp(at('images'), at(data), { recursive: true });
    await cp(at('out'), at(out), { recursive: true });
    await writeFiles(cwd, { [`${out}.log`]: 'log' });
    const source = `data.source=${data}`;
    await requireRunDestination(world, at(out), jobWith(source));
    const again = await prepareJob({
      jobText: aTinyJob(),
      fileName: 'job.yaml',
      set: [source],
      baseDir: cwd,
      cacheDirectory,
    });
    assert.deepEqual([again.manifest.digest, again.plan.warnings], [prepared.manifest.digest, prepared.plan.warnings]);
  });
}

it('a recurring job may start from its served model, but not from an old run that it removes', async () => {
  const old = 'daily-300101-000000';
  await cp(at('out/model'), at(`${old}/model`), { recursive: true });
  const job = { ...prepared.job, repeat: {} as never };
  await writeSavedJob(at(old), { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: cwd }, { ...prepared, job });
  await symlink(old, at('daily'));
  const check = (model: string, keep: number) =>
    protectFromPruning(
      world,
      { link: at('daily'), out: at('daily-300102-000000'), keep },
      jobWith(`model.source=${model}`),
    );
  await check('daily', 1);
  await check(old, 2);
  await assert.rejects(check(old, 1), { code: 'OutputConflict' });
});
