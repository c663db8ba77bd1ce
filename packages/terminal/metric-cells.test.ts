import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import { lossCell, metricCells, shareCell, titledCells } from './metric-cells.ts';

interface Cases {
  readonly what: string;
  readonly format: (value: number) => string;
  readonly cases: readonly (readonly [number, string])[];
}

const table: readonly Cases[] = [
  {
    what: 'losses',
    format: lossCell,
    cases: [
      [0, '0.0000'],
      [0.43118, '0.4312'],
      [9.99996, '10.000'],
      [12.34567, '12.346'],
      [1234.56, '1234.6'],
      [99_998.4, ' 99998'],
      [12_345_678, '1.2e+7'],
      [Number.NaN, '     –'],
    ],
  },
  {
    what: 'ratios',
    format: shareCell,
    cases: [
      [0.0909, '  9.1 %'],
      [1, '100.0 %'],
      [Number.NaN, '      –'],
    ],
  },
];

for (const { what, format, cases } of table) {
  describe(what, () => {
    for (const [value, text] of cases) {
      it(`${value} is formatted as "${text}"`, () => assert.equal(format(value), text));
    }
  });
}

it('formatted losses and percentages have a fixed width, so that metric columns stay aligned', () => {
  const plausible = fc.double({ min: 0, max: 1e90, noNaN: true });
  fc.assert(fc.property(plausible, (loss) => assert.ok(lossCell(loss).length <= 7, lossCell(loss))));
  const typical = fc.double({ min: 0, max: 1e9, noNaN: true });
  fc.assert(fc.property(typical, (loss) => assert.equal(lossCell(loss).length, 6, lossCell(loss))));
  fc.assert(
    fc.property(fc.double({ min: 0, max: 1, noNaN: true }), (ratio) => assert.equal(shareCell(ratio).length, 7)),
  );
});

it("an epoch's metrics are formatted as the loss followed by the main metric, if there is one", () => {
  const figures = { loss: 0.25, accuracy: 0.5, balancedAccuracy: 0.75 };
  assert.deepEqual(
    [titledCells({ loss: 0.25 }), titledCells(figures), metricCells(figures, 'balancedAccuracy')],
    ['loss 0.2500', 'loss 0.2500  accuracy  50.0 %', '0.2500  75.0 %'],
  );
  assert.match(titledCells(figures, 'balancedAccuracy'), /^loss 0\.2500 {2}bal.* 75\.0 %$/);
});
