import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ReportedClass } from '@thaw/tasks/evaluation/test-details.ts';
import { definedTest } from './undefined-metrics.ts';

const none = Number.NaN;

it('the AUC is NaN if the test set has only one class, and every metric is NaN if the test set is empty', () => {
  const ofClass = (support: number) => ({ support }) as ReportedClass;
  const test = { loss: 1, accuracy: 1, auc: 0.5, count: 3, perClass: [ofClass(1), ofClass(2)] };
  assert.deepEqual(definedTest(test), test);
  const single = { ...test, perClass: [ofClass(3), ofClass(0)] };
  assert.deepEqual(definedTest(single), { ...single, auc: none });
  const empty = { ...test, count: 0 };
  assert.deepEqual(definedTest(empty), { ...empty, loss: none, accuracy: none, auc: none });
});
