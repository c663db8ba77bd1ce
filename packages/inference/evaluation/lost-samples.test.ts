import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireFewLostSamples } from './lost-samples.ts';

const ids = Array.from({ length: 100 }, (_, i) => String(100 + i));
/** The first four samples are foxes. */
const data = { ids, labels: ids.map((_, i) => Number(i < 4)) };
const model = { task: 'imageClassification', labels: ['cat', 'fox'] } as const;
const missingFoxes = (count: number) => ({ count, classes: Array<string>(count).fill('fox') });

for (const [what, bad, changes, message] of [
  ['skips half of a class and 5 % of the samples', ids.slice(2, 7), {}, null],
  ['fails above 5 %', ids.slice(4, 10), {}, /6 of 100 /],
  ["applies the job's own limit", ids.slice(4, 10), { maxBadSamples: 0.1 }, null],
  ['fails if most of a class is unreadable', ids.slice(0, 3), {}, /3 of 4 .*"fox"/],
  ['adds missing files to unreadable ones', ids.slice(0, 2), { skipped: missingFoxes(1) }, /3 of 5 .*"fox"/],
] as const) {
  test(`an evaluation ${what}`, () => {
    const check = () =>
      requireFewLostSamples(
        { ...data, ...changes },
        bad.map((id) => ({ id })),
        { ...model, ...changes },
      );
    if (message) assert.throws(check, { code: 'DataInvalid', message });
    else check();
  });
}
