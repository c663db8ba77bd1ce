import assert from 'node:assert/strict';
import { cp, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { videoParts } from '@thaw/inference/evaluation/evaluate-data.ts';
import type { Evaluation } from '@thaw/inference/evaluation/evaluation.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { engineClass, scriptedModels } from '../testing/scripted-processes.ts';
import { evaluateCommand } from './evaluate.ts';
import { predictCommand } from './predict.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  await writeTinyResult(path.join(folder, 'job'), { images: { perClass: 24 } });
  await cp(path.join(folder, 'job', 'images'), path.join(folder, 'torn'), { recursive: true });
  await writeFile(path.join(folder, 'torn', 'square', '100.png'), 'no picture');
  await writeFile(path.join(folder, 'torn', 'circle', '100.png'), 'no picture');
  await cp(path.join(folder, 'job', 'images'), path.join(folder, 'renamed'), { recursive: true });
  await rename(path.join(folder, 'renamed', 'square'), path.join(folder, 'renamed', 'squares'));
  await writeFile(path.join(folder, 'gone.csv'), 'path,label\na.png,circle\nb.png,square\nc.png,stripes\n');
  for (const label of ['circle', 'square', 'stripes']) {
    await cp(path.join(folder, 'torn', 'square', '100.png'), path.join(folder, 'all-torn', label, '0.png'));
  }
});

async function run(command: typeof evaluateCommand, ...args: string[]): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await command(world)
    .exitOverride()
    .parseAsync([...args, '--engine', 'cpu'], { from: 'user' });
  return world;
}

const evaluate = (...args: string[]) => run(evaluateCommand, ...args, '--include-seen');

let intactRun: Promise<CapturedWorld> | undefined;

/** The evaluation of the intact images, computed once. */
async function intactMetrics(): Promise<Evaluation> {
  intactRun ??= evaluate('job/out', 'job/images', '--json');
  return JSON.parse((await intactRun).stdoutText()) as Evaluation;
}

it('the metrics of thaw evaluate match the per-file predictions of thaw predict', async () => {
  const { confusion, classes = [], count, accuracy, loss, badSamples, ...others } = await intactMetrics();
  const world = await run(predictCommand, 'job/out', 'job/images', '--json');
  const expected = classes.map(() => classes.map(() => 0));
  let logs = 0;
  for (const line of world.stdoutText().trimEnd().split('\n')) {
    const { file, label, probabilities } = JSON.parse(line) as {
      file: string;
      label: string;
      probabilities: Record<string, number>;
    };
    const truth = path.basename(path.dirname(file));
    const row = expected[classes.indexOf(truth)] as number[];
    row[classes.indexOf(label)] = (row[classes.indexOf(label)] as number) + 1;
    logs -= Math.log(probabilities[truth] as number);
  }
  const correct = expected.reduce((sum, row, i) => sum + (row[i] as number), 0);
  assert.deepEqual([confusion, count, accuracy, badSamples], [expected, 72, correct / 72, []]);
  assert.ok(correct > 0 && correct < 72, 'both right and wrong predictions were counted');
  assert.ok(Math.abs(loss - logs / 72) < 1e-6, `loss ${loss}, from the probabilities ${logs / 72}`);
  const metrics = ['balancedAccuracy', 'macroF1', 'auc'];
  const more = [...metrics, 'calibration', 'confusedPairs', 'data', 'name', 'perClass', 'worstMistakes'];
  assert.deepEqual(Object.keys(others).sort(), more.sort());
});

it('thaw evaluate prints metrics, classes and the confusion matrix within 80 columns', async () => {
  const text = (await evaluate('job/out', 'file:torn')).stdoutText();
  assert.match(
    text,
    /^samples +72, 2 unreadable.*\nloss +\d+\.\d{4}\naccuracy +\d+\.\d %\nbalanced accuracy +\d+\.\d %\nmacro-F1 +0\.\d{4}\nAUC +0\.\d{4}\n\nclass +precision/,
  );
  assert.match(text, /\nconfusion.*\n\w+ +a +b +c\na = circle +[\d.]+ +[\d.]+ +[\d.]+\n/);
  for (const line of text.split('\n')) assert.ok(line.length <= 80, line);
});

it('thaw evaluate skips undecodable samples and lists them', async () => {
  const world = await evaluate('job/out', 'torn', '--json');
  const { badSamples, ...figures } = JSON.parse(world.stdoutText()) as Evaluation & { data: string };
  const whole = await intactMetrics();
  assert.deepEqual(
    badSamples.map(({ id }) => id),
    ['circle/100.png', 'square/100.png'],
  );
  // Each part lists its own worst errors, and now contains different samples.
  const same = { data: '', badSamples: [], worstMistakes: [] };
  assert.deepEqual({ ...figures, ...same }, { ...whole, ...same });
  assert.match(world.stderrText(), /^circle\/100\.png cannot be decoded: .+\nsquare\/100\.png cannot be decoded/);
});

it('thaw evaluate leaves out training samples under any name, and the samples of new classes', async () => {
  await cp(path.join(folder, 'job', 'images'), path.join(folder, 'grown'), { recursive: true });
  await rename(path.join(folder, 'grown', 'circle', '000.png'), path.join(folder, 'grown', 'circle', 'moved.png'));
  await writeFiles(folder, { 'grown/star/0.png': 'a new class' });
  const { samples } = JSON.parse(await readFile(path.join(folder, 'job/out/report.json'), 'utf8'));
  const { count, leftOut } = JSON.parse((await run(evaluateCommand, 'job/out', 'grown', '--json')).stdoutText());
  assert.deepEqual([count, leftOut], [samples.validation + samples.test, { seen: samples.train, newClasses: 1 }]);
});

describe('thaw evaluate rejects', () => {
  for (const [what, args, code, message] of [
    ['a missing output folder', ['nothing', 'job/images'], 'SourceNotFound', /nothing: does not exist/],
    ['a missing dataset', ['job/out', 'nothing'], 'SourceNotFound', /^DATA: file:nothing does not exist/],
    ["classes that are not the model's", ['job/out', 'renamed'], 'DataInvalid', /class "squares".*mean "square"/],
    ['a missing sample file', ['job/out', 'gone.csv'], 'SourceNotFound', /[abc]\.png cannot be read/],
    [
      'a dataset without any decodable sample',
      ['job/out', 'all-torn'],
      'DataInvalid',
      /none of 3 samples can be decoded/,
    ],
    ['a call without the DATA argument', ['job/out'], 'commander.missingArgument', /missing required argument 'data'/],
  ] as const) {
    it(what, () => assert.rejects(evaluate(...args), { code, message }));
  }
});

it('thaw evaluate lists all undecodable samples, sorted by name', async (context) => {
  const ids = Array.from({ length: 23 }, (_, i) => `${10 + i}.png`);
  scriptedModels(context, {
    open({ model }) {
      assert.equal(model.isExact, true);
      return { engineClass };
    },
    evaluate(_request, onProgress) {
      onProgress({ kind: 'textsCut', texts: 1, of: 3, read: 48 });
      for (const id of ids.toReversed()) onProgress({ kind: 'badSample', id, reason: 'torn' });
      return { evaluated: { parts: [], counts: {} } };
    },
  });
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  const evaluating = evaluateCommand(world).parseAsync(['job/out', 'all-torn', '--engine', 'cpu'], { from: 'user' });
  await assert.rejects(evaluating, { code: 'DataInvalid' });
  const [warning = '', ...others] = world.stderrText().split('\n').slice(0, -1);
  assert.match(warning, /^warning: 1 of 3 texts .*first 48/);
  assert.deepEqual(
    others,
    ids.map((id) => `${id} cannot be decoded: torn`),
  );
});

it("thaw evaluate and thaw predict use the model's saved calibration, test-time augmentation and loss", async (context) => {
  const cwd = await temporaryFolder(context);
  await cp(path.join(folder, 'job/out'), cwd, { recursive: true });
  const report = JSON.parse(await readFile(path.join(cwd, 'report.json'), 'utf8'));
  const testViews = { clips: 2, crops: 3 };
  await writeFiles(cwd, {
    'report.json': JSON.stringify({ ...report, testViews }),
    'calibration.json': '{"version": 1, "temperature": 1.5, "samples": 9}',
  });
  const opened: unknown[] = [];
  scriptedModels(context, {
    open({ model: { task, temperature, testViews, loss, engine } }) {
      opened.push([task, temperature, testViews, loss, engine]);
      throw new Error('opened');
    },
  });
  for (const command of [evaluateCommand, predictCommand])
    await assert.rejects(run(command, cwd, 'all-torn'), /opened/);
  assert.deepEqual(opened, Array(2).fill(['imageClassification', 1.5, testViews, report.loss, 'cpu']));
});

it('evaluation splits a long video and its action annotations into consecutive clips', () => {
  const jump = { label: 1, isIgnored: false, edges: [10, 0, 14, 1] } as const;
  const regions = [packAnnotations({ kind: 'boxes', width: 16, height: 1, boxes: [jump] })];
  const video = { ids: ['a'], files: ['/a.mp4'], labels: [0], timeRanges: [0, 16_000], regions };
  const { regions: moments = [], videos: whole, ...parts } = videoParts(video, { seconds: 2, count: 4, settings: {} });
  assert.deepEqual(parts, {
    ids: ['a from 00:00:00', 'a from 00:00:08'],
    files: ['/a.mp4', '/a.mp4'],
    labels: [0, 0],
    timeRanges: [0, 8000, 8000, 16_000],
  });
  assert.deepEqual(
    whole?.map(({ rows, segments }) => [rows, segments.length]),
    [[[0, 1], 1]],
  );
  const edges = moments.map(unpackAnnotations).map((one) => one.kind === 'boxes' && one.boxes.map((box) => box.edges));
  assert.deepEqual(edges, [[], [[1, 0, 3, 1]]]);
});
