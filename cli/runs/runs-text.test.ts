import assert from 'node:assert/strict';
import { it } from 'node:test';
import { displayWidth } from '@thaw/terminal/display-width.ts';
import type { ListedRun } from './list-runs.ts';
import { runsLines } from './runs-text.ts';

const test = { loss: 0.5615, accuracy: 0.858, count: 500, epoch: 2, badSamples: 0, worstMistakes: [] };
const run: ListedRun = {
  folder: 'out/films',
  name: 'films',
  state: 'Succeeded',
  begunAt: Date.UTC(2026, 0, 5, 12),
  test,
  settings: { 'train.seed': 1, 'model.preprocessing.frames': null },
  trials: null,
};
const shown = (folder: string): string => folder;

it('the run list shows a dash for a run without test metrics', () => {
  const stopped = { ...run, folder: 'out/films-2', state: 'Cancelled', test: null, settings: { 'train.seed': null } };
  assert.deepEqual(runsLines([run, stopped], { columns: 80, shown }), [
    'out/films    Succeeded  2026-01-05 12:00  test accuracy 85.8 %',
    '  seed 1',
    'out/films-2  Cancelled  2026-01-05 12:00  -',
  ]);
});

it("the run list shows the settings of a sweep's best trial, including null values", () => {
  const sweep = { ...run, trials: 4, settings: { 'train.classWeights': null } };
  assert.equal(runsLines([sweep], { columns: 80, shown })[1], '  the best of 4 trials: classWeights null');
});

for (const columns of [40, 80, 120]) {
  it(`the run list fits ${columns} columns, however long folders and settings are`, () => {
    const many = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`model.head[${i}].units`, i]));
    const long = { ...run, folder: `out/${'映画'.repeat(40)}-2`, settings: many };
    const lines = runsLines([run, long], { columns, shown });
    assert.equal(lines.length, 5);
    assert.ok(
      lines.every((line) => displayWidth(line) <= columns),
      lines.join('\n'),
    );
    assert.match(lines[2] ?? '', /^….*-2 +Succeeded/);
    assert.match(lines[4] ?? '', /…$/);
  });
}

it('the run list shows the test loss if a run has no other test metric', () => {
  const sweep = { ...run, trials: 4, settings: {}, test: { loss: 0.5, count: 9 } as never };
  assert.deepEqual(runsLines([sweep], { columns: 80, shown }), [
    'out/films  Succeeded  2026-01-05 12:00  test loss 0.5000',
    '  4 trials',
  ]);
});

it('the run list truncates a long folder name and wraps long settings to fit the terminal', () => {
  const settings = Object.fromEntries([...'abcde'].map((letter) => [letter, letter.repeat(25)]));
  const { a, b, c, d } = settings;
  assert.deepEqual(runsLines([{ ...run, folder: 'out/films-of-the-year', settings }], { columns: 64, shown }), [
    '…-of-the-year  Succeeded  2026-01-05 12:00  test accuracy 85.8 %',
    `  a ${a}, b ${b}, c`,
    `  ${c}, d ${d}, e eee…`,
  ]);
});
