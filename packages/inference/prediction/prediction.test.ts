import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { classPredictions } from '@thaw/tasks/objectives/classification/classification.ts';
import { displayWidth } from '@thaw/terminal/display-width.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { lowConfidenceHint, predictionTable } from './prediction.ts';

const labels = ['cat', 'dog', 'emu'];

const { headings, format: answer } = classPredictions;
const of = (name: string, classes: readonly string[], probabilities: Float32Array) => ({
  name,
  ...answer(name, probabilities, classes),
});

describe('the prediction table', () => {
  const aPrediction = (name: string) => of(name, labels, Float32Array.of(0.9, 0.07, 0.03));

  it('aligns the file, the top label with its probability, and the runner-up labels', () => {
    const table = predictionTable([aPrediction('a.png'), aPrediction('long/b.png')], { headings, top: 2, columns: 80 });
    assert.equal(
      table,
      [
        'file        label    prob.  next',
        'a.png       cat     90.0 %  dog      7.0 %',
        'long/b.png  cat     90.0 %  dog      7.0 %',
        '',
      ].join('\n'),
    );
  });

  it('shows "(nothing)" for a file without detections', () => {
    const found = [
      { name: 'a.png', shown: [] },
      { name: 'b.png', shown: [['bird', '0.91'], ['bird', '0.52']] as const }, // biome-ignore format: a table
    ];
    const of = { headings: [['object', 'score']] as const, top: 3, columns: 80 };
    const lines = predictionTable(found, of).split('\n');
    assert.match(lines[0] ?? '', /^file +object +score +object +score$/);
    assert.match(lines[1] ?? '', /^a\.png +\(nothing\)$/);
    assert.match(lines[2] ?? '', /^b\.png +bird +0\.91 +bird +0\.52$/);
  });

  it('suggests a lower confidence threshold if no object was detected in any image', () => {
    const [none, one] = [{ name: 'a.png', shown: [] }, { name: 'b.png', shown: [['bird', '0.91']] as const }]; // biome-ignore format: a table
    const weak = { ...none, bestScore: 0.399 };
    assert.match(lowConfidenceHint([none, weak], 0.4), / 0\.4 .*--score 0\.39\n$/);
    assert.equal(lowConfidenceHint([weak, one], 0.4), '');
    assert.equal(lowConfidenceHint([none], 0.4), '');
    assert.match(predictionTable([weak], { headings: [], top: 3, columns: 80 }), /\(nothing\) .* 0\.39\n/);
  });

  it('shows every label of a multi-label model', () => {
    const table = predictionTable([aPrediction('a.png')], { headings, showsAll: true, top: 1, columns: 80 });
    assert.match(table, /\na\.png +cat .* dog .* emu /);
  });

  it('shows all labels if more top labels are requested than the model has', () => {
    const [, row] = predictionTable([aPrediction('a.png')], { headings, top: 10, columns: 80 }).split('\n');
    assert.match(row ?? '', /^a\.png +cat +90\.0 % +dog +7\.0 % +emu +3\.0 %$/);
  });

  it('fits 80 columns with rows of equal width, for any names and labels', () => {
    const text = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 60 });
    fc.assert(
      fc.property(
        fc.array(text, { minLength: 1, maxLength: 8 }),
        fc.array(text, { minLength: 3, maxLength: 3 }),
        (names, classes) => {
          const predictions = names.map((name) => of(name, classes, Float32Array.of(0.7, 0.2, 0.1)));
          const lines = predictionTable(predictions, { headings, top: 3, columns: 80 }).trimEnd().split('\n');
          assert.equal(lines.length, names.length + 1);
          const widths = lines.slice(1).map(displayWidth);
          assert.ok(Math.max(...widths) <= 80, `${Math.max(...widths)} columns`);
          assert.equal(new Set(widths).size, 1, `widths ${widths}`);
        },
      ),
    );
  });

  it('shortens a long file name from the left only if the table width is limited', () => {
    const name = `${'folder/'.repeat(20)}picture.png`;
    assert.match(predictionTable([aPrediction(name)], { headings, top: 3, columns: 80 }), /\n….*\/picture\.png {2}cat/);
    assert.ok(
      predictionTable([aPrediction(name)], { headings, top: 3, columns: Number.POSITIVE_INFINITY }).includes(name),
    );
  });

  it('truncates long labels so that file names stay readable', () => {
    const widths = (name: number, label: number) => {
      const found = [{ name: 'n'.repeat(name), shown: [['l'.repeat(label), '1']] as const }];
      const [, row = ''] = predictionTable(found, { headings, top: 1, columns: 60 }).split('\n');
      return row.split(/ +/).map(({ length }) => length);
    };
    // Two gaps and the percentage take 11 of 60 cells.
    assert.deepEqual(
      [widths(50, 50), widths(10, 50), widths(50, 9)],
      [
        [20, 29, 1],
        [10, 39, 1],
        [40, 9, 1],
      ],
    );
  });

  it('prints no control characters from file names', () => {
    const table = predictionTable([aPrediction('a\u001b[31m\rb.png')], { headings, top: 1, columns: 80 });
    assert.doesNotMatch(table.replaceAll('\n', ''), /\p{Cc}/u);
  });
});
