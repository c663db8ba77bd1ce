import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLabels } from './read-labels.ts';

const column = (...labels: readonly string[]) => ({ labels, locationOf: () => 'list.csv:2' });

test('earlier data rules parse each number independently, whatever the other labels suggest', () => {
  const numberOf = (areByThemselves: boolean): number =>
    readLabels(column('1.500', '2,5'), {
      labels: 'numbers',
      classes: [],
      parsesIndependently: areByThemselves,
    }).numberOf('1.500');
  assert.deepEqual([numberOf(false), numberOf(true)], [1500, 1.5]);
});

test('classes that differ by their case alone cause a warning', () => {
  const classes = ['Cat', 'cat'];
  const { warnings } = readLabels(column(...classes), { labels: 'classes', classes, parsesIndependently: false });
  assert.match(warnings.join(), /Cat.*cat/);
});
