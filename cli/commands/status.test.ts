import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { it, type TestContext } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { type ServedOptions, serveRun } from '../testing/served-run.ts';
import { statusCommand } from './status.ts';

async function aRun(context: TestContext, options: ServedOptions = {}) {
  const folder = await temporaryFolder(context);
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  const run = await serveRun(context, folder, options);
  const status = (...args: readonly string[]) =>
    statusCommand(world)
      .exitOverride()
      .parseAsync(['out', ...args], { from: 'user' });
  return { run, world, status };
}

const test = { loss: 0.25, accuracy: 0.972, macroF1: 0.97, auc: 0.99, count: 500 };
const report = { weightsDigest: 'sha256:9', test, seconds: { total: 123 } };
const failed = { kind: 'jobFailed', code: 'NonFinite', message: 'the loss became NaN' };

it("thaw status shows a run's progress within 80 columns", async (context) => {
  const { world, status } = await aRun(context);
  await status();
  assert.equal(
    world.stdoutText(),
    [
      'digits training',
      'stage       2 of 3 "block5"',
      'epoch       3 of at most 12, step 14/24',
      'train       loss 0.4312, accuracy 87.5 %',
      'validation  loss 0.5000, accuracy 85.0 %',
      'progress    41.0 %, 320 samples/s, about 1:23 left',
      'trainers    1 of 2 ready, trainer group 3',
      'output      out',
      'live page   http://127.0.0.1:7003/',
      '',
    ].join('\n'),
  );
  assert.equal(world.status(), 0);
});

it('thaw status shows no metrics for a run that is waiting for trainers', async (context) => {
  const { world, status } = await aRun(context, {
    status: { state: 'Gathering', reason: '0 of 2 trainers ready', generation: 0, trainersReady: 0 },
  });
  await status();
  assert.equal(
    world.stdoutText(),
    'digits gathering trainers: 0 of 2 trainers ready\ntrainers    0 of 2 ready\noutput      out\nlive page   http://127.0.0.1:7003/\n',
  );
});

it("thaw status --json prints a running job's state and progress", async (context) => {
  const { run, world, status } = await aRun(context);
  await status('--json');
  const { out, running, state, progress } = JSON.parse(world.stdoutText());
  assert.deepEqual([out, running, state, progress.stageName], [run.out, true, 'Training', 'block5']);
});

for (const { state, event, said } of [
  {
    state: 'Failed',
    event: failed,
    said: /^digits failed: \[NonFinite\] the loss became NaN\noutput +out\nnext +`thaw /,
  },
  { state: 'Cancelled', event: { kind: 'jobCancelled', reason: 'SIGINT' }, said: /^digits cancelled: SIGINT\n/ },
  { state: 'Failed', event: { kind: 'epochTrained' }, said: /^digits failed\noutput/ },
]) {
  it(`thaw status shows a finished run as ${state} when its event log ends with ${event.kind}`, async (context) => {
    const { run, world, status } = await aRun(context);
    await run.close();
    await run.end(state, event);
    await status();
    assert.match(world.stdoutText(), said);
    assert.equal(world.status(), 0, 'the question was answered');
  });
}

it("thaw status reads a successful run's metrics from its report", async (context) => {
  const { run, world, status } = await aRun(context);
  await run.close();
  await run.end('Succeeded');
  await writeFile(resultFiles(run.out).report, JSON.stringify(report));
  await status();
  assert.equal(
    world.stdoutText(),
    [
      'digits succeeded in 2:03',
      'test        loss 0.2500, accuracy 97.2 %, 500 samples',
      'weights     sha256:9',
      'output      out',
      '',
    ].join('\n'),
  );
});

it('thaw status reports a run as starting until its coordinator listens', async (context) => {
  const { run, world, status } = await aRun(context);
  await run.close();
  await status();
  assert.match(world.stdoutText(), /^digits is starting .*\(process \d+\)\n$/);
});

it('thaw status --watch prints a line per change, then the outcome', async (context) => {
  const { run, world, status } = await aRun(context);
  const watched = status('--watch');
  while (world.stdoutText() === '') await new Promise((resolve) => setTimeout(resolve, 5));
  await run.end('Failed', failed);
  await watched;
  const [first = '', ...rest] = world.stdoutText().split('\n');
  assert.match(
    first,
    /^stage 2 of 3 "block5", epoch 3 of at most 12, step 14\/24, .* 1\/2 trainers, 41 % done, about 1:23 left in total$/,
  );
  assert.match(rest.join('\n'), /^digits failed: \[NonFinite\]/);
  assert.equal(world.status(), 1);
});

it('thaw status --watch restores the cursor on Ctrl-C', async (context) => {
  const { world, status } = await aRun(context);
  Object.assign(world.stdout, { isTTY: true, hasColors: () => false });
  const watched = status('--watch');
  while (!world.stdoutText().includes('digits')) await new Promise((resolve) => setTimeout(resolve, 5));
  process.emit('SIGINT');
  await watched;
  assert.ok(world.stdoutText().endsWith('\u001b[?25h'), JSON.stringify(world.stdoutText().slice(-20)));
  assert.equal(world.status(), 130);
});

it('thaw status --watch wraps a long reason instead of truncating it', async (context) => {
  const reason = 'file:pictures is not in the workspace yet; `thaw upload JOB` puts it there, and the job begins';
  const { world, status } = await aRun(context, { status: { state: 'Gathering', reason, generation: 0 } });
  Object.assign(world.stdout, { isTTY: true, hasColors: () => false });
  const watched = status('--watch');
  while (!world.stdoutText().includes('output')) await new Promise((resolve) => setTimeout(resolve, 5));
  process.emit('SIGINT');
  await watched;
  const shown = stripVTControlCharacters(world.stdoutText()).trim().split('\r\n');
  assert.deepEqual(shown.slice(0, 2), [
    'digits gathering trainers: file:pictures is not in the workspace yet; `thaw',
    '            upload JOB` puts it there, and the job begins',
  ]);
});

it('thaw status --watch immediately prints the outcome of a run that is already cancelled', async (context) => {
  const { run, world, status } = await aRun(context, { status: { state: 'Cancelled' } });
  const watched = status('--watch');
  await run.end('Cancelled', { kind: 'jobCancelled', reason: 'enough' });
  await watched;
  assert.match(world.stdoutText(), /^digits cancelled: enough\n/);
});

for (const [state, expected] of [
  ['Succeeded', 0],
  ['Killed', 1],
] as const) {
  it(`thaw status --watch exits with ${expected} for a run in state ${state}`, async (context) => {
    const { run, world, status } = await aRun(context);
    await run.close();
    await (state === 'Killed' ? run.kill() : run.end(state));
    await writeFile(resultFiles(run.out).report, JSON.stringify(report));
    await status('--watch', '--json');
    assert.deepEqual([JSON.parse(world.stdoutText()).state, world.status()], [state, expected]);
  });
}

it('thaw status --watch --json prints one JSON line per change', async (context) => {
  const { run, world, status } = await aRun(context);
  const watched = status('--watch', '--json');
  while (world.stdoutText() === '') await new Promise((resolve) => setTimeout(resolve, 5));
  await run.end('Cancelled', { kind: 'jobCancelled', reason: 'enough' });
  await watched;
  const lines = world
    .stdoutText()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    lines.map(({ running, state }) => [running, state]),
    [
      [true, 'Training'],
      [false, 'Cancelled'],
    ],
  );
  assert.equal(lines[1]?.message, 'enough');
});
