import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chosenWriter } from './chosen-writer.ts';

test('labels get the form that is asked for, else that of the data, else a list', async () => {
  for (const [task, labelForm, asked, name] of [
    ['imageClassification', 'folders', 'CSV', 'csv'],
    ['imageClassification', 'folders', undefined, 'folders'],
    ['imageClassification', undefined, undefined, 'csv'],
    ['textClassification', 'doccano', undefined, 'doccano'],
  ] as const) {
    assert.equal((await chosenWriter({ task, labelForm }, asked)).name, name);
  }
});

test('a form for texts is refused for pictures, and a misspelt one with the one that is meant', async () => {
  const expected = 'for a model of imageClassification; expected folders, csv';
  for (const [asked, hint] of [
    ['doccano', ''],
    ['folder', '; is folders meant?'],
  ]) {
    const message = `--as: found "${asked}" ${expected}${hint}`;
    await assert.rejects(chosenWriter({ task: 'imageClassification' }, asked), { code: 'NotSupported', message });
  }
});
