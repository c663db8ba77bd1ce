import assert from 'node:assert/strict';
import { appendFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { smallVideo } from '../../test/support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { chatChanges, writeTinyChat } from '../../test/support/fixtures/tiny-texts.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { dataCommand } from './data.ts';

const golden = goldenFile(import.meta.url);

const job = (maxBadSamples: number): string => `
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata: {name: clips}
spec:
  task: videoClassification
  model: {source: 'file:none.h5', input: {frames: 8, framesPerSecond: 10}}
  data: {source: 'file:list.csv', split: {train: 0.5, validation: 0.25, test: 0.25}, maxBadSamples: ${maxBadSamples}}
  train: {schedule: {preset: linear-probe}}
`;

async function aSet(context: TestContext): Promise<string> {
  const folder = await temporaryFolder(context);
  const videos = await Promise.all(
    Array.from({ length: 12 }, (_, i) =>
      smallVideo(folder, { name: `${i}.mp4`, filter: `drawbox=x=${i}:w=9:color=red:t=fill` }),
    ),
  );
  const short = await smallVideo(folder, { name: 'short.mp4', seconds: 0.2 });
  const whole = videos[0] as Buffer;
  await writeFiles(folder, {
    'empty.mp4': '',
    'empty too.mp4': '',
    'cut.mp4': whole.subarray(0, whole.length / 2),
    'short.mp4': short,
    'twice.mp4': whole,
  });
  const names = [...videos.keys(), 'empty', 'empty too', 'cut', 'twice', 'short', 'gone'];
  const rows = names.map((name, i) => `${name}.mp4,${i % 2 === 0 ? 'run' : 'jump'}`);
  await writeFiles(folder, {
    'list.csv': ['path,label', ...rows].join('\n'),
    'job.yaml': job(0.6),
    'strict.yaml': job(0),
  });
  return folder;
}

async function check(folder: string, ...args: string[]): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await dataCommand(world).parseAsync(['check', ...args], { from: 'user' });
  return world;
}

test('thaw data check lists missing, empty, truncated and duplicate videos', async (context) => {
  const folder = await aSet(context);
  assert.match((await check(folder, 'job.yaml')).stdoutText(), /^job\.yaml: 4 of 18 samples (?!.*short\.mp4)/s);
  const settings = ['--set', 'model.input.sampling=center', '--set', 'data.maxBadSamples=1'];
  const world = await check(folder, 'job.yaml', '--list', 'bad.csv', ...settings);
  const lines = world.stdoutText().trimEnd().split('\n');
  assert.match(lines[0] ?? '', /^job\.yaml: 5 of 18 samples .*skips them .*; 1 .*duplicate/);
  const said = lines.slice(1).sort().join('\n');
  const expected = [
    /cut\.mp4 \(\w+\): .*truncated.*\(moov atom not found\)/,
    /empty\.mp4 \(\w+\): the file is empty/,
    /empty too\.mp4 \(\w+\): the file is empty/,
    /gone\.mp4: is missing/,
    /short\.mp4 \(\w+\): .*too short: 2 of 8 frames at 10 /,
    /(0|twice)\.mp4 \(\w+\): .*duplicate of (0|twice)\.mp4 \(\w+\), .*"(run|jump)".*"(run|jump)"$/m,
  ];
  for (const one of expected) assert.match(said, one);
  assert.equal(
    (await readFile(path.join(folder, 'bad.csv'), 'utf8')).trimEnd().split('\n').length,
    1 + expected.length,
  );
  assert.equal(world.status(), 0);
});

test('thaw data check reports when bad or missing samples exceed data.maxBadSamples', async (context) => {
  const folder = await aSet(context);
  const strict = (await check(folder, 'strict.yaml')).stdoutText();
  assert.match(
    strict,
    /too many .*\(data\.maxBadSamples: 0\): 1 of 18 listed samples \(0 allowed\); \d of \d+ \w+ samples/,
  );
  const rows = (there: string): string => `path,label\n0.mp4,run\n${there},run\ngone/1.mp4,jump\ngone/2.mp4,jump\n`;
  await writeFiles(folder, { 'list.csv': rows('1.mp4') });
  const world = await check(folder, 'job.yaml', '--list', 'bad.csv');
  assert.match(
    world.stdoutText(),
    /^job\.yaml: 2 of 4 samples are missing.*\n {2}gone\/1\.mp4: is missing\n {2}gone\/2\.mp4: is/,
  );
  assert.match(world.stdoutText(), /not read: .*one class \("run"\)/);
  assert.match(await readFile(path.join(folder, 'bad.csv'), 'utf8'), /gone\/2\.mp4/);
  assert.equal(world.status(), 1);
  await writeFiles(folder, { 'list.csv': 'path,label\ngone/a.mp4,run\ngone/b.mp4,jump\n' });
  assert.match(
    (await check(folder, 'job.yaml')).stdoutText(),
    /^job\.yaml: 2 of 2 samples are missing .*: 2 of 2 listed samples/,
  );
});

test('thaw data check exits with 1 if the job would fail on too many bad samples', async (context) => {
  const world = await check(await aSet(context), 'strict.yaml', '--json');
  const { isEnough, missing, samples } = JSON.parse(world.stdoutText()) as Record<string, unknown>;
  assert.deepEqual([isEnough, missing, samples], [false, [{ id: 'gone.mp4', set: null, reason: 'is missing' }], 18]);
  assert.equal(world.status(), 1);
});

test('thaw data check sanitizes terminal escapes and spreadsheet formulas in sample names', async (context) => {
  const folder = await aSet(context);
  await appendFile(path.join(folder, 'list.csv'), '\n=1+1.mp4,run\nred\u001b[31m.mp4,run\n');
  const world = await check(folder, 'job.yaml', '--list', 'bad.csv');
  assert.match(world.stdoutText(), /^ {2}red\.mp4: is missing$/m);
  assert.match(await readFile(path.join(folder, 'bad.csv'), 'utf8'), /^"'=1\+1\.mp4",,"is missing",,$/m);
});

test('thaw data check lists malformed or overlong chat conversations by line number', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyChat(folder);
  await writeFiles(folder, { 'job.yaml': aTinyJob({ spec: chatChanges }) });
  const roles: Readonly<Record<string, string>> = { u: 'user', a: 'assistant', s: 'system' };
  const suspect = [
    ['uWho?'],
    ['uWho?', 'a '],
    ['uWho?', 'uWell?', 'aAda'],
    ['uWho?', 'sHm', 'aAda'],
    ['uWho?', 'aAda', 'uAnd?'],
    ['uWho?', `a${'x'.repeat(40)}`],
    [`u${'x'.repeat(40)}`, 'aAda'],
  ] as const;
  const lines = suspect.map((turns) => turns.map((turn) => ({ role: roles[turn.charAt(0)], content: turn.slice(1) })));
  await appendFile(
    path.join(folder, 'chat.jsonl'),
    lines.map((messages) => `\n${JSON.stringify({ messages })}`).join(''),
  );
  const world = await check(folder, 'job.yaml', '--set', 'data.maxBadSamples=0.2', '--preview', 'page.html');
  const [first = '', ...named] = world
    .stdoutText()
    .replaceAll(/ \((train|validation|test)\)/g, '')
    .trimEnd()
    .split('\n');
  assert.match(first, /^job\.yaml: 2 of 127 conversations .*skips them .*; 5 need review/);
  const findings = named.filter((line) => /:12[1-7]: (?!.*duplicate)/.test(line)).toSorted();
  assert.equal(findings.length, suspect.length);
  golden('suspect conversations', findings);
  const page = await readFile(path.join(folder, 'page.html'), 'utf8');
  assert.match(page, /<blockquote>u:[A-E]+a:<mark>yes&lt;\|endoftext\|&gt;<\/mark><\/blockquote>/);
  const strict = await check(folder, 'job.yaml', '--set', 'data.maxBadSamples=0');
  assert.match(strict.stdoutText(), /too many .*\n {2}chat\.jsonl:121: has no answer\n/s);
  assert.equal(strict.status(), 1);
});
