import assert from 'node:assert/strict';
import { test } from 'node:test';
import { paint } from '@thaw/terminal/styled-line.ts';
import { detailedPredictionLines } from './prediction-view.ts';

const shown = [['Ada', '91.0 %']] as const;
const quote = { question: 'Who wrote it?', before: 'it was ', found: 'Ada', after: ' who' };

const textOf = (...isRequested: Parameters<typeof detailedPredictionLines>) =>
  detailedPredictionLines(...isRequested)?.map((spans) => paint(spans, false));

test('prediction output prints the question, then the answer, then the context with the answer highlighted', () => {
  assert.deepEqual(textOf([{ name: '1', shown, quote }], false), [
    'Who wrote it?',
    '  Ada  91.0 %',
    '  it was [Ada] who',
  ]);
  assert.equal(textOf([{ name: '1', shown, quote }], true)?.[2], '  it was Ada who');
  assert.deepEqual(textOf([{ name: '1', shown: [['(none)', '60.0 %']], quote: { ...quote, found: '' } }], false), [
    'Who wrote it?',
    '  (none)  60.0 %',
  ]);
  assert.equal(detailedPredictionLines([{ name: '1', shown }], true), null);
});

test("prediction output lists each video's action segments, or a placeholder if there are none", () => {
  const videos = [
    { name: 'a.mp4', shown: [['jump', '0.91']] as const, moments: [] },
    { name: 'b.mp4', shown: [], moments: [] },
  ];
  assert.deepEqual(
    textOf(videos, false)?.map((line) => line.trimEnd()),
    ['a.mp4', '  jump  0.91', 'b.mp4', '  (nothing)'],
  );
});
