import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readRatings } from './rated-sentences.ts';

it('takes the sentences of every other review, without long and repeated ones', () => {
  const listed = [
    '1_1\t-0.9\tno picture.',
    `1_2\t0.1\t${'very '.repeat(40)}long.`,
    '2_1\t3\tit is great!',
    '3_1\t2.55\tworks "as said".',
    '3_2\t-1\tno picture.',
    '3_3\t1\t',
    `5_1\t0\t${'x'.repeat(120)}`,
    '',
  ];
  assert.deepEqual(readRatings(listed.join('\r\n')), [
    { id: '1_1', text: 'no picture.', label: -0.9, group: '1' },
    { id: '3_1', text: 'works "as said".', label: 2.55, group: '3' },
    { id: '5_1', text: 'x'.repeat(120), label: 0, group: '5' },
  ]);
});
