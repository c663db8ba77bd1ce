import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { loadSegments } from '@thaw/datasets/formats/actions/testing/load-segments.ts';
import { writeVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeSegments } from './prediction-view.ts';
import { type NamedPrediction, predictionsCsv } from './predictions-csv.ts';
import { segmentsCsv } from './segments-csv.ts';

const jump = { class: 'high jump', score: 0.912345, start: 0.256, end: 1.5 };
const blink = { class: '=<b>', score: 0.5, start: 1.001, end: 1.002 };

const csvOf = async (predictions: readonly NamedPrediction[], folder: string) =>
  String(await buffer(predictionsCsv(() => predictions.map((one) => [one]), folder)));

test('predicted action segments are written to an HTML page and to a CSV file that loads as training data', async (context) => {
  const folder = await temporaryFolder(context);
  await mkdir(path.join(folder, 'tapes'));
  const file = await writeVideo(path.join(folder, 'tapes'), { name: "=it's #1 100%.mp4" });
  const videos = [{ name: 'the first', file, moments: [jump, blink] }];
  const out = path.join(folder, 'tapes', 'found');
  const page = await readFile(
    await writeSegments(out, videos, { name: 'sports', task: 'videoClassification' }),
    'utf8',
  );
  assert.match(page, / src="\.\.\/%3Dit&#39;s%20%231%20100%25\.mp4"/);
  assert.match(page, / data-seconds="2"/);
  assert.match(page, /<h1>sports<\/h1>.*the first/s);
  assert.equal(page.match(/<tr>/g)?.length, 1 + 2);
  const list = path.join(out, 'moments.csv');
  const { lines, samples } = await loadSegments(list);
  const name = "../=it's #1 100%.mp4";
  assert.deepEqual(lines, [`${name} high jump 0.26-1.5`, `${name} =<b> 1-1.01`]);
  assert.equal(samples[0]?.file, file);
  const answers = videos.map((video) => ({ name: video.name, fields: {}, video }));
  assert.equal(await csvOf(answers, out), await readFile(list, 'utf8'));
});

test('the action segment CSV uses relative paths and escapes spreadsheet formulas', () => {
  const listed = (name: string, file: string, moments = [jump]): string | undefined =>
    segmentsCsv([{ name, file, moments }], '/a').split('\n')[1];
  assert.equal(listed('x', '/a/-1.mp4'), '"./-1.mp4",0.26,1.5,"high jump",0.9123');
  assert.equal(listed('x', '/b/1.mp4', [{ ...jump, class: '=1+1' }]), `"../b/1.mp4",0.26,1.5,"'=1+1",0.9123`);
  assert.equal(listed('x', '/a/1.mp4', []), '"1.mp4",,,,');
  assert.equal(listed('-', '/tmp/stdin'), `"./-",0.26,1.5,"high jump",0.9123`);
});
