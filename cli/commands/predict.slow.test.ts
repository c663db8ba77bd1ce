import assert from 'node:assert/strict';
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { smallBucket } from '@thaw/datasets/remote/testing/small-bucket.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import { shapeChanges, writeShapes } from '../../test/support/fixtures/tiny-shapes.ts';
import { jsonLines } from '../../test/support/json-lines.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { watchScratch } from '../testing/scratch-folders.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { predictCommand } from './predict.ts';

const folder = await temporaryFolder({ after });

before(async () => {
  await writeTinyResult(path.join(folder, 'job'), { images: { perClass: 40 } });
  await writeFile(path.join(folder, 'torn.png'), 'no picture');
  await mkdir(path.join(folder, 'empty'));
});

/** Runs `thaw predict` on the plain engine in a folder that is none of the job's. */
async function predict(...args: string[]): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await predictCommand(world)
    .exitOverride()
    .parseAsync([...args, '--engine', 'cpu'], { from: 'user' });
  return world;
}

interface Line {
  readonly file: string;
  readonly label: string;
  readonly probability: number;
  readonly probabilities: Readonly<Record<string, number>>;
}

function linesOf(world: CapturedWorld): Line[] {
  return jsonLines<Line>(world.stdoutText());
}

it('thaw predict prints one JSON line per image for files and folders, across several batches', async () => {
  const world = await predict('job/out', 'job/images/square/001.png', 'job/images', '--json');
  const lines = linesOf(world);
  assert.deepEqual([lines.length, world.status(), world.stderrText()], [121, 0, '']);
  assert.equal(lines[0]?.file, 'job/images/square/001.png');
  assert.deepEqual(
    lines.find(({ file }, i) => i > 0 && file === 'job/images/square/001.png'),
    lines[0],
  );
  for (const { label, probability, probabilities } of lines) {
    assert.deepEqual(Object.keys(probabilities).sort(), ['circle', 'square', 'stripes']);
    assert.equal(probability, Math.max(...Object.values(probabilities)));
    assert.equal(probabilities[label], probability);
  }
  assert.equal(new Set(lines.map(({ label }) => label)).size, 3);
});

it('thaw predict prints a table of the top labels', async () => {
  const world = await predict('job/out', 'job/images/circle/000.png', '--top', '2');
  const [header, row, ...end] = world.stdoutText().split('\n');
  assert.match(header ?? '', /^file +label +prob\. +next$/);
  assert.match(row ?? '', /^job\/images\/circle\/000\.png +circle +\d+\.\d % +(?:square|stripes) +\d+\.\d %$/);
  assert.deepEqual([end, world.status()], [[''], 0]);
});

it('thaw predict treats S3 objects and prefixes like local files, and reports missing objects', async (context) => {
  const names = (await readdir(path.join(folder, 'job/images/square'))).sort();
  const contents = await Promise.all(names.map((name) => readFile(path.join(folder, 'job/images/square', name))));
  const objects = Object.fromEntries(names.map((name, i) => [`new/${name}`, contents[i] as Buffer]));
  const endpoint = await smallBucket(context, objects, { ...objects, 'new/zz.png': 'deleted', 'notes/a.md': '' });
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  const addresses = ['new/001.png', 'new', 'gone.png', 'notes'].map((key) => `s3://data/${key}`);
  await predictCommand({ ...world, s3: { endpoint } }).parseAsync(
    ['job/out', ...addresses, '--json', '--engine', 'cpu'],
    { from: 'user' },
  );
  const local = linesOf(await predict('job/out', 'job/images/square/001.png', 'job/images/square', '--json'));
  assert.deepEqual(
    linesOf(world).filter((line) => !('error' in line)),
    local.map((line) => ({ ...line, file: line.file.replace('job/images/square', 's3://data/new') })),
  );
  assert.match(
    world.stderrText(),
    /gone\.png does not exist\n.*notes contains no image.*\n.*zz\.png cannot be downloaded/,
  );
  assert.equal(world.status(), 1);
});

it('thaw predict continues past unreadable inputs and exits with status 1', async () => {
  const world = await predict('job/out', 'gone.png', 'torn.png', 'empty', 'job/images/circle/000.png', '--json');
  assert.deepEqual(
    linesOf(world).map((line) => [line.file, 'error' in line]),
    [
      ['job/images/circle/000.png', false],
      ['gone.png', true],
      ['empty', true],
      ['torn.png', true],
    ],
  );
  assert.equal(world.status(), 1);
  const complaints = world.stderrText().replaceAll(/(contains no image|decoded).*/g, '$1');
  assert.equal(
    complaints,
    'gone.png does not exist\nempty contains no image\ntorn.png cannot be decoded\n3 of 4 could not be read\n',
  );
});

it('thaw predict --csv creates the missing parent folder', async () => {
  const world = await predict('job/out', 'job/images/circle', '--csv', 'new/answers.csv');
  const [header, ...rows] = (await readFile(path.join(folder, 'new/answers.csv'), 'utf8')).trimEnd().split('\n');
  assert.match(header ?? '', /"file","label","probability"/);
  assert.equal(world.stderrText().includes(`${rows.length} predictions in new/answers.csv`), true, world.stderrText());
});

it('thaw predict prints nothing to stdout if no input is readable', async () => {
  const world = await predict('job/out', 'torn.png');
  assert.deepEqual([world.stdoutText(), world.status()], ['', 1]);
});

describe('thaw predict rejects', () => {
  for (const [what, args, code, message] of [
    ['a missing output folder', ['nothing', 'torn.png'], 'SourceNotFound', /nothing: does not exist/],
    [
      'an output folder without a trained model',
      ['empty', 'torn.png'],
      'SourceNotFound',
      /empty: found no report\.json/,
    ],
    [
      'a folder as the --csv path, before computing anything',
      ['job/out', 'nothing', '--csv', 'empty'],
      'StorageFailed',
      /predictions .*empty: .*a folder/,
    ],
    [
      'a --top below 1',
      ['job/out', 'torn.png', '--top', '0'],
      'commander.invalidArgument',
      /found "0"; expected a positive integer/,
    ],
    [
      'an unknown engine',
      ['job/out', 'torn.png', '--engine', 'abacus'],
      'commander.invalidArgument',
      /Allowed choices are auto, tensorflow, wasm, cpu/,
    ],
  ] as const) {
    it(what, () => assert.rejects(predict(...args), { code, message }));
  }
});

it('thaw predict without input files fails instead of waiting for input from the terminal', async () => {
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  Object.assign(world.stdin, { isTTY: true });
  await assert.rejects(predictCommand(world).parseAsync(['job/out'], { from: 'user' }), {
    code: 'SourceNotFound',
    message: /no input; .*images.*stdin$/,
  });
});

it('thaw predict rejects --question for a classifier', async () => {
  const message = /^--question: .*imageClassification; .*questionAnswering$/;
  await assert.rejects(predict('job/out', 'torn.png', '--question', 'Who?'), { code: 'ModelInvalid', message });
});

it('thaw predict rejects --context for a classifier instead of ignoring it', () =>
  assert.rejects(predict('job/out', '--context', 'All'), { code: 'ModelInvalid' }));

it('thaw predict fits its table to the terminal width, but prints full file names to a pipe', async (context) => {
  const predicted = { kind: 'predicted', outputs: Float32Array.of(0.25, 0.75, 0) } as const;
  scriptedModels(context, { predict: () => ({ predictions: [predicted] }) });
  const name = 'job/images/circle/000.png';
  for (const isTTY of [true, false]) {
    const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
    Object.assign(world.stdout, { isTTY, columns: 40, hasColors: () => false });
    await predictCommand(world).parseAsync(['job/out', name, '--top', '1', '--engine', 'cpu'], { from: 'user' });
    assert.deepEqual([world.stdoutText().includes(name), /.{41}/.test(world.stdoutText())], [!isTTY, !isTTY]);
  }
});

it('thaw predict shows the best detection score if no object reaches the confidence threshold', async (context) => {
  const write = (place: string) => writeShapes(place, 10);
  const changes = {
    spec: {
      ...shapeChanges('objectDetection'),
      train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] } },
    },
  };
  const { prepared } = await writeTinyResult(path.join(folder, 'boxes'), {
    formats: ['safetensors'],
    images: { perClass: 0 },
    changes,
    write,
  });
  const { layers, output } = prepared.graph;
  const size = layers.find((layer) => layer.path === output)?.outputShape.reduce((product, side) => product * side);
  scriptedModels(context, {
    predict: () => ({ predictions: [{ kind: 'predicted', outputs: new Float32Array(size ?? 0).fill(3) }] }),
  });
  const left = watchScratch(context);
  const world = await predict('boxes/out', 'boxes/shapes/000.png', '--score', '0.9', '--draw', 'drawn');
  assert.match(world.stdoutText(), /\nboxes\/shapes\/000\.png +\(nothing\) +best score 0\.\d+\n$/);
  assert.match(world.stderrText(), /^no detection .* 0\.9 .*--score 0\.\d+\n$/);
  assert.deepEqual([(await readdir(path.join(folder, 'drawn'))).sort(), left()], [['.thaw-outputs', '000.png'], []]);
  await cp(path.join(folder, 'boxes/shapes/000.png'), path.join(folder, 'photos/000.png'));
  const drawInside = (name: string) => predict('boxes/out', 'photos', '--json', '--draw', `photos/${name}`);
  assert.equal((await drawInside('drawn')).stdoutText(), (await drawInside('drawn')).stdoutText());
  await cp(path.join(folder, 'photos/000.png'), path.join(folder, 'photos/own/000.png'));
  await assert.rejects(drawInside('own'), { code: 'OutputConflict' });
  const byDefault = () => predict('boxes/out', 'boxes/shapes/000.png');
  assert.match((await byDefault()).stderrText(), / 0\.4 or more/);
  await writeFile(path.join(folder, 'boxes/out/thresholds.json'), '{"version": 1, "confidence": 0.05}');
  assert.match((await byDefault()).stdoutText(), /000\.png +disc/);
});
