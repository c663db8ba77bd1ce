import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { startChild } from '../processes/child.ts';
import type { FollowOutcome } from './follow-job.ts';
import { endingOf, endingOfError } from './run-ending.ts';
import type { Run } from './run-options.ts';

const cases = [
  {
    what: 'is reported with its own error code and message',
    line: 'error [EngineClassMismatch] the coordinator refused this trainer: trainer-1 computes other bits than the job',
    code: 'EngineClassMismatch',
    message: 'trainer-1: the coordinator refused this trainer: trainer-1 computes other bits than the job',
  },
  {
    what: 'with an unknown error code is reported as TrainerLost',
    line: 'error [Unheard] of',
    code: 'TrainerLost',
    message: 'it ended',
  },
  {
    what: 'without an error line is reported as TrainerLost',
    line: 'Segmentation fault',
    code: 'TrainerLost',
    message: 'it ended',
  },
] as const;

for (const { what, line, code, message } of cases) {
  test(`a trainer that exits before the job ends ${what}`, async () => {
    const script = `console.error('a line before'); console.error(${JSON.stringify(line)}); process.exitCode = 1;`;
    const child = startChild({
      name: 'trainer-1',
      command: process.execPath,
      args: ['-e', script],
      env: {},
    });
    await child.exited;
    const run = {
      out: '/nowhere',
      stopping: { isRequested: false },
      children: [child],
      world: { cwd: '/' },
    } as unknown as Run;
    const ending = await endingOf(run, { jobEnd: null, lost: { child, code: 'TrainerLost', message: 'it ended' } });
    assert.deepEqual(ending, {
      kind: 'failed',
      code,
      message,
      kept: 'Nothing was written.',
      logLines: ['a line before', line],
    });
  });
}

const snapshot = (step: number): string =>
  `{"id":"1.1","kind":"snapshotStored","epoch":0,"step":${step},"digest":"x"}\n`;
const nextTimes = [
  { what: 'no event was logged', events: null, said: 'start again' },
  { what: 'there is no checkpoint yet', events: '{"kind":"jobStarted"}\n', said: '`thaw run --resume out` resumes' },
  {
    what: 'there are checkpoints',
    events: `${snapshot(7)}${snapshot(12)}{"kind":"jobFailed","step":9}\n`,
    said: '`thaw run --resume out` resumes after step 12',
  },
] as const;

for (const { what, events, said } of nextTimes) {
  test(`the failure hint is "${said}" if ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    const out = path.join(folder, 'out');
    await mkdir(path.join(out, 'logs'), { recursive: true });
    if (events !== null) await writeFile(path.join(out, 'events.jsonl'), events);
    const run = {
      out,
      stopping: { isRequested: false },
      children: [{ name: 'nats-server' }],
      world: { cwd: folder, command: 'thaw' },
    } as unknown as Run;
    const ending = endingOfError(run, new ThawError('BrokerLost', 'gone'));
    assert.ok(ending.kind === 'failed');
    assert.match(ending.kept, /logs in out\/logs\. /);
    assert.ok(ending.kept.endsWith(` ${said}.`), ending.kept);
  });
}

test("the command suggested for improving a trained model includes the user's --set overrides", async (context) => {
  const cwd = await temporaryFolder(context);
  const job = 'task: imageClassification\nmodel: hf:timm/resnet18.a1_in1k\ndata: pets\n';
  const better = async (set: readonly string[], advised: string, jobText = job): Promise<string> => {
    const report = { task: 'imageClassification', advice: { reason: 'it helps', set: [advised] } };
    await writeFiles(cwd, { 'out/pets/report.json': JSON.stringify(report), 'pets.yaml': jobText });
    const world = { cwd, command: 'thaw' };
    const files = { out: path.join(cwd, 'out/pets'), jobFile: path.join(cwd, 'pets.yaml') };
    const run = { ...files, world, options: { set, epochs: 1 }, stopping: {}, children: [] } as unknown as Run;
    const ending = await endingOf(run, { jobEnd: { phase: 'Succeeded' }, lost: null } as unknown as FollowOutcome);
    return (ending.kind === 'succeeded' && ending.betterCommand) || '';
  };
  assert.equal(
    await better(['train.seed=2', 'train.schedule.preset=full'], 'train.schedule={preset: last-blocks}'),
    "thaw run pets.yaml --set train.seed=2 --set 'train.schedule={preset: last-blocks}' --out out/pets-2",
  );
  assert.equal(
    await better(['train.seed=2'], 'epochs=2'),
    'thaw run pets.yaml --set train.seed=2 --set epochs=2 --out out/pets-2',
  );
  const ofPreset = `${job}train: {schedule: {preset: last-blocks}}\n`;
  assert.equal(await better([], 'train.schedule.stages[1].epochs=40', ofPreset), '', 'it would be refused');
});

const aChild = (name: string, ...lines: string[]) => ({ name, lastLines: () => lines });
const failed = (code: string, trainer?: string) => ({
  phase: 'Failed',
  failure: { code, message: 'it failed', trainer },
});
const lost = { child: aChild('trainer-1', 'killed'), code: 'TrainerLost', message: 'it ended' };

function ended(followed: object, isRequested = false) {
  const children = [aChild('nats-server'), aChild('trainer-0', 'earlier'), aChild('trainer-0', 'later')];
  const run = { out: '/nowhere', stopping: { isRequested }, children, world: { cwd: '/', command: 'thaw' } };
  return endingOf(run as unknown as Run, { jobEnd: null, lost: null, ...followed });
}

for (const [what, followed, expected] of [
  [
    'the newest log of the trainer at fault',
    { jobEnd: failed('NonFinite', 'trainer-0') },
    ['NonFinite', 'it failed', ['later']],
  ],
  [
    'the trainer loss that caused it',
    { jobEnd: failed('TrainerLost'), lost },
    ['TrainerLost', 'it failed\n(it ended)', ['killed']],
  ],
  [
    'its root cause, not a subsequent trainer loss',
    { jobEnd: failed('NonFinite'), lost },
    ['NonFinite', 'it failed', ['killed']],
  ],
  ['CoordinatorLost if no process reported an error', {}, ['CoordinatorLost', 'the coordinator does not respond', []]],
] as const) {
  test(`the error report of a failed run shows ${what}`, async () => {
    const ending = await ended(followed);
    assert.ok(ending.kind === 'failed');
    assert.deepEqual([ending.code, ending.message, ending.logLines], expected);
    assert.match(ending.kept, /start again\.$/);
  });
}

test('the hint after a TooManyBadSamples failure mentions data.maxBadSamples and --overwrite', async () => {
  const ending = await ended({ jobEnd: failed('TooManyBadSamples') });
  assert.match(ending.kind === 'failed' ? ending.kept : '', /data\.maxBadSamples, .* --overwrite\.$/);
});

test('a cancelled run is reported as cancelled even if a process fails during shutdown', async () => {
  assert.equal((await ended({ jobEnd: { phase: 'Cancelled', failure: null } })).kind, 'cancelled');
  assert.equal((await ended({ jobEnd: failed('TrainerLost'), lost }, true)).kind, 'cancelled');
  const run = {
    out: '/nowhere',
    stopping: { isRequested: false },
    children: [],
    world: { cwd: '/' },
  } as unknown as Run;
  assert.deepEqual(endingOfError(run, new ThawError('Cancelled', '')), {
    kind: 'cancelled',
    kept: 'Nothing was written.',
  });
  const isRequested = { ...run, stopping: { isRequested: true } } as Run;
  assert.equal(endingOfError(isRequested, new ThawError('BrokerLost', '')).kind, 'cancelled');
});

const advice = { reason: 'it helps', set: ['train.seed=3', 'train.l2=0.1'] };
const better = 'thaw run pets.yaml --set data.shards=4 --set train.seed=3 --set train.l2=0.1 --out out/pets-6';

for (const [what, name, more, jobFile, isRequested, betterCommand] of [
  ['suggests a follow-up run in the next unused numbered folder', 'pets-4', {}, 'pets.yaml', 'pets-4', better],
  ['suggests no follow-up run if it was resumed without its job file', 'pets', {}, null, 'pets', undefined],
  [
    "of a recurring job suggests thaw predict with the job's name",
    'pets-300131-020000',
    { serving: {} },
    'pets.yaml',
    'pets',
    undefined,
  ],
  [
    'keeps a timestamped folder name if the job is not recurring',
    'a-300131-020000',
    {},
    null,
    'a-300131-020000',
    undefined,
  ],
] as const) {
  test(`the summary of a successful run ${what}`, async (context) => {
    const cwd = await temporaryFolder(context);
    const report = { task: 'imageClassification', advice, ...more };
    await writeFiles(cwd, { [`out/${name}/report.json`]: JSON.stringify(report), 'out/pets-5/a': '' });
    await writeFiles(cwd, { 'pets.yaml': 'task: imageClassification\nmodel: hf:timm/resnet18.a1_in1k\ndata: pets\n' });
    const files = { out: path.join(cwd, 'out', name), jobFile: jobFile && path.join(cwd, jobFile) };
    const run = { ...files, world: { cwd, command: 'thaw' }, options: { set: ['train.l2=0', 'data.shards=4'] } };
    assert.deepEqual(
      await endingOf(run as unknown as Run, { jobEnd: { phase: 'Succeeded', failure: null }, lost: null }),
      {
        kind: 'succeeded',
        out: `out/${name}`,
        report,
        predictCommand: `thaw predict out/${isRequested} FILE…`,
        ...(betterCommand && { betterCommand }),
      },
    );
  });
}

test('a failure message does not refer the user to log or event files that were never written', async (context) => {
  for (const [file, kept] of [
    ['events.jsonl', /: events in events\.jsonl\. .*`\.\/thaw run --resume \.`/],
    ['logs/a.jsonl', /: logs in logs\. .*start again\.$/],
  ] as const) {
    const cwd = await folderWith(context, { [file]: '' });
    const run = { out: cwd, stopping: {}, children: [aChild('nats-server')], world: { cwd, command: './thaw' } };
    const ending = endingOfError(run as unknown as Run, new ThawError('BrokerLost', 'see `thaw doctor`'));
    assert.ok(ending.kind === 'failed');
    assert.deepEqual([ending.code, ending.message, ending.logLines], ['BrokerLost', 'see `./thaw doctor`', []]);
    assert.match(ending.kept, kept);
  }
});
