import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chosenWriter } from './chosen-writer.ts';

test('uses the requested format, then that of the training data, then CSV', async () => {
  for (const [task, labelForm, asked, name] of [
    ['imageClassification', 'folders', 'CSV', 'csv'],
    ['imageClassification', 'folders', undefined, 'folders'],
    ['imageClassification', undefined, undefined, 'csv'],
    ['textClassification', 'doccano', undefined, 'doccano'],
  ] as const) {
    assert.equal((await chosenWriter({ task, labelForm }, asked)).name, name);
  }
});

test('rejects a text format for images, and suggests a correction for a misspelled one', async () => {
  const expected = 'for task imageClassification; expected folders, csv';
  for (const [asked, hint] of [
    ['doccano', ''],
    ['folder', '; did you mean folders?'],
  ]) {
    const message = `--as: found "${asked}" ${expected}${hint}`;
    await assert.rejects(chosenWriter({ task: 'imageClassification' }, asked), { code: 'NotSupported', message });
  }
});
