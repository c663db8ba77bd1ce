import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withUndefinedAsNaN } from './undefined-metrics.ts';

const none = Number.NaN;
const zero = { precision: 0, recall: 0, f1: 0 };

for (const [what, support, predicted, figures] of [
  ['without samples', 0, 2, { precision: none, recall: none, f1: none }],
  ['that is never predicted', 2, 0, { precision: none, recall: 0, f1: 0 }],
  ['that was always missed', 2, 2, zero],
] as const) {
  it(`a class ${what} gets NaN for exactly those metrics that are undefined for it`, () => {
    assert.deepEqual(withUndefinedAsNaN({ ...zero, support, predicted }), figures);
  });
}
