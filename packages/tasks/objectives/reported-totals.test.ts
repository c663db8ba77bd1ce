// The coordinator checks what trainers report of an evaluation before it adds it up.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectiveOf } from '../tasks.ts';

type Task = Parameters<typeof objectiveOf>[0];

/** What is wrong with the second of two parts, which has two samples of three. */
function problemOf(task: Task, outputs: number, changes: object): string | null {
  const empty = { part: 0, count: 0, badSamples: 0, sums: {}, counts: {}, kept: {} };
  const parts = [empty, { ...empty, part: 1, count: 2, sums: { loss: 5 }, ...changes }];
  return objectiveOf(task).evaluation.problem({ parts, counts: {} }, { outputs, samples: 3, temperatures: [] });
}

const counted = (name: string, cell: number, times = 1) => ({ counts: { [name]: { cells: [cell], counts: [times] } } });
const keeping = (sample: number) => ({ kept: { mistakes: { samples: [{ sample, rank: 1, about: {} }] } } });
const one = new Uint32Array(Float32Array.of(1).buffer)[0] as number;

const cases: readonly (readonly [task: Task, outputs: number, cells: Readonly<Record<string, number>>])[] = [
  ['objectDetection', 6, { objects: 2, 'boxes 0 1 0': one + 1 }],
  ['actionDetection', 5, { objects: 3 }],
  ['instanceSegmentation', 86, { objects: 2 }],
  ['semanticSegmentation', 3, { pixels: 9 }],
  ['tokenClassification', 5, { entities: 6, words: 2 }],
  ['questionAnswering', 2, { questions: 2, windows: 18 }],
];

for (const [task, outputs, cells] of cases) {
  test(`a trainer's ${task} evaluation report is rejected if it lacks the loss or refers to an unknown sample`, () => {
    const problem = (changes: object) => problemOf(task, outputs, changes);
    assert.equal(problem(keeping(2)), null);
    assert.equal(problem({ sums: {} }), 'reported part 1, which has no sum of loss');
    assert.match(problem(keeping(3)) ?? '', /^reported part 1, which .*invalid sample/);
    for (const [name, size] of Object.entries(cells)) {
      assert.equal(problem(counted(name, size - 1)), null, name);
      assert.match(problem(counted(name, size)) ?? '', new RegExp(`cell ${size}; expected cells below ${size}$`));
    }
  });
}

test("a trainer's evaluation report is rejected if it has more than 100 boxes per class and image", () => {
  const problem = (found: number) => {
    const { counts } = counted('boxes 1 0 0', one, found);
    return problemOf('objectDetection', 7, { counts: { ...counts, ...counted('objects', 0, 9).counts } });
  };
  assert.equal(problem(600), null);
  assert.match(problem(601) ?? '', /part 1, .* 601 boxes .* 2 samples.* 600$/);
});

test("a trainer's multi-label evaluation report must have one score per sample and label", () => {
  const problem = (counts: object, changes: object = {}) => {
    const part = { part: 4, count: 2, badSamples: 0, sums: { loss: 1 }, counts: {}, kept: {}, ...changes };
    const reported = { parts: [part], counts: { ...counted('with 0', 5, 2).counts, ...counts } };
    return objectiveOf('videoTagging').evaluation.problem(reported, { outputs: 2, samples: 2, temperatures: [] });
  };
  const whole = { ...counted('with 1', 5).counts, ...counted('without 1', 5).counts };
  assert.equal(problem(whole), null);
  assert.match(problem(counted('with 1', 5).counts) ?? '', / 1 scores of label 1; expected 2,/);
  assert.match(problem(counted('without 1', 2 ** 31, 2).counts) ?? '', /^reported scores of label 1 with cell /);
  assert.equal(problem(whole, { sums: {} }), 'reported part 4, which has no sum of loss');
  assert.match(problem(whole, keeping(2)) ?? '', /invalid sample/);
});
