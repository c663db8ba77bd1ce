// What `thaw run` refuses before it starts anything.

import assert from 'node:assert/strict';
import { writeSync } from 'node:fs';
import { access } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { h100, scriptGpus } from '../../test/support/fixtures/scripted-gpus.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { aSweepFile } from '../sweep/testing/stored-sweep.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedPrograms } from '../testing/scripted-processes.ts';
import { runCommand } from './run.ts';

const folder = await temporaryFolder({ after });
await writeFiles(folder, { 'sweep/sweep.json': '{"version": 1}' });

for (const { args, message } of [
  { args: ['job.yaml', '--finish'], message: /--finish requires --resume/ },
  { args: ['--resume', 'out', '--folds', '2'], message: /--resume .*--folds/ },
  { args: ['--resume', 'sweep', '--finish'], message: /--finish .*not to a sweep/ },
  { args: [], message: /missing required argument 'job'/ },
  { args: ['--resume', 'out', '--overwrite'], message: /--resume .*--overwrite/ },
  { args: ['--resume', 'out', '--out', 'other'], message: /--resume .*--out/ },
]) {
  it(`thaw run rejects the arguments "${args.join(' ')}" with a usage error`, async () => {
    const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
    let said = '';
    const command = runCommand(world)
      .exitOverride()
      .configureOutput({
        writeErr: (text) => {
          said += text;
        },
      });
    await assert.rejects(command.parseAsync(args, { from: 'user' }), { name: 'CommanderError' });
    assert.match(said, message);
  });
}

it('thaw run --resume starts nothing for a folder without a run', async () => {
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  await runCommand(world).exitOverride().parseAsync(['--resume', 'nowhere'], { from: 'user' });
  assert.equal(world.status(), 1);
  assert.match(world.stderrText(), /OutputConflict.*nowhere .*no run.*\n.*Nothing was written/);
});

it('thaw run refuses to start with more trainers than GPUs', async () => {
  const file = await writeTinyJob(folder, { changes: { spec: { trainers: { replicas: 2, gpus: 1 } } } });
  const env = { PATH: await scriptGpus(folder, [h100]), THAW_CACHE: path.join(folder, 'cache') };
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory: folder }), env };
  await runCommand(world).exitOverride().parseAsync([file, '--trainers', '2'], { from: 'user' });
  assert.equal(world.status(), 1);
  assert.match(world.stderrText(), /EngineUnavailable.*2 trainers .*nvidia-smi lists 1/);
  await assert.rejects(access(path.join(folder, 'out')), { code: 'ENOENT' });
});

it('thaw run --detach shows how to follow the run, or why it did not start', async (context) => {
  const cwd = await folderWith(context, { 'job.yaml': aTinyJob() });
  const started = scriptedPrograms(context, ({ child, stdio }) => {
    if (started.length === 1) return setImmediate(() => child.emit('message', 'underWay'));
    writeSync((stdio as number[])[2] as number, 'no room\n');
    return child.end(3);
  });
  const detach = async () => {
    const world = capturedWorld({ cwd, cacheDirectory: cwd });
    await runCommand(world).parseAsync(['job.yaml', '--detach', '--out', 'my run'], { from: 'user' });
    return [world.status(), world.stdoutText(), world.stderrText()];
  };
  const lines = [
    'my run is running in the background',
    "status  thaw status 'my run' --watch",
    "stop    thaw cancel 'my run'",
    'log     my run.log',
  ];
  assert.deepEqual(await detach(), [0, `${lines.join('\n')}\n`, '']);
  assert.deepEqual(await detach(), [3, '', 'no room\n']);
});

for (const [args, out, log] of [
  [['rates.yaml'], 'out/rates', 'out/rates.log'],
  [['nightly.yaml'], 'out-300131-020000', 'out.log'],
  [['--resume', 'out-300130-020000'], 'out-300130-020000', 'out-300130-020000.log'],
] as const) {
  it(`thaw run ${args.join(' ')} --detach reports ${out} as the run folder`, async (context) => {
    const cwd = await temporaryFolder(context);
    const jobText = aTinyJob({ spec: { repeat: { schedule: '@daily' } } });
    await writeFiles(cwd, { 'job.yaml': aTinyJob(), 'rates.yaml': aSweepFile(), 'nightly.yaml': jobText });
    const prepared = aPreparedJob({ stages: [aStage()] });
    const repeating = { ...prepared, job: { ...prepared.job, repeat: {} as never } };
    for (const run of ['out-300130-020000', 'out-300131-020000']) {
      await writeSavedJob(path.join(cwd, run), { jobText, fileName: 'nightly.yaml', baseDir: cwd }, repeating);
    }
    scriptedPrograms(context, ({ child }) => setImmediate(() => child.emit('message', 'underWay')));
    const world = capturedWorld({ cwd, cacheDirectory: cwd });
    await runCommand(world).parseAsync([...args, '--detach'], { from: 'user' });
    assert.match(world.stdoutText(), new RegExp(`^${out} is running.*\nlog +${log}\n$`, 's'));
  });
}

it('thaw run rejects local-only options with --kube', async () => {
  for (const given of [
    '--resume=a',
    '--finish',
    '--fresh',
    '--detach',
    '--listen=localhost',
    '--certs=a',
    '--insecure-plaintext',
  ]) {
    const command = runCommand(capturedWorld({ cwd: folder, cacheDirectory: folder }));
    command.exitOverride().configureOutput({ writeErr: () => undefined });
    const message = new RegExp(`^error: ${given.split('=')[0]} .*--kube`);
    await assert.rejects(command.parseAsync(['--kube', given], { from: 'user' }), { message });
  }
});
