import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { type NamedPrediction, predictionsCsv } from './predictions-csv.ts';

const csvOf = async (predictions: readonly NamedPrediction[], folder: string) =>
  String(await buffer(predictionsCsv(() => predictions.map((one) => [one]), folder)));

test('the predictions CSV has a column per class, and escapes quotes and formulas', async () => {
  const probabilities = { '=1+1': 0.25, 'a "b"': 0.75 };
  const text = await csvOf([{ name: '-x,\n.png', fields: { label: 'a "b"', probability: 0.75, probabilities } }], '/');
  assert.equal(
    text,
    `"file","label","probability","probabilities: =1+1","probabilities: a ""b"""\n"'-x,\n.png","a ""b""",0.75,0.25,0.75\n`,
  );
});

test('the predictions CSV joins multiple labels in one cell', async () => {
  const answers = [['run', 'jump'], []].map((labels) => ({ name: 'a.png', fields: { labels } }));
  assert.equal(await csvOf(answers, '/'), '"file","labels"\n"a.png","run|jump"\n"a.png",""\n');
});

test('the predictions CSV has a row per detected object, and one row for an image without objects', async () => {
  const objects = [
    { class: 'cat', score: 0.9, box: [1, 2, 3, 4] },
    { class: 'dog', score: 0.5, box: [5, 6, 7, 8] },
  ];
  const text = await csvOf(
    [
      { name: 'a.jpg', fields: { objects } },
      { name: 'b.jpg', fields: { objects: [] } },
    ],
    '/',
  );
  assert.deepEqual(text.split('\n'), [
    '"file","class","score","x","y","width","height"',
    '"a.jpg","cat",0.9,1,2,3,4',
    '"a.jpg","dog",0.5,5,6,7,8',
    '"b.jpg",,,,,,',
    '',
  ]);
});

test('the predictions CSV has columns for keypoints, but not for RLE masks', async () => {
  const objects = [
    {
      class: 'cat',
      segmentation: { counts: 'a' },
      points: [
        { name: 'ear', x: 1, y: 2 },
        { name: 'tail', x: 3, y: 4 },
      ],
    },
  ];
  assert.equal(
    await csvOf([{ name: 'a', fields: { objects } }], '/'),
    '"file","class","ear: x","ear: y","tail: x","tail: y"\n"a","cat",1,2,3,4\n',
  );
});

test('the predictions CSV leaves the cell of a null answer empty', async () => {
  const text = await csvOf([{ name: 'a.csv:2', text: 'Who?', fields: { answer: null, score: 0.5 } }], '/');
  assert.equal(text, '"file","text","answer","score"\n"a.csv:2","Who?",,0.5\n');
});
