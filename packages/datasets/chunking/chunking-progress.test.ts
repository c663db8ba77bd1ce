import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chunkingProgress } from './chunking-progress.ts';

test('tokenization progress is reported every few seconds, and not at all if tokenization is quick', () => {
  const reported: string[] = [];
  let now = 0;
  const clock = { monotonic: () => now };
  const done = chunkingProgress({ total: 9, noun: 'text', cutting: (how) => reported.push(how), clock });
  for (let text = 0; text < 9; text++) {
    now += 2000;
    done();
  }
  assert.deepEqual(reported, ['3 of 9 texts', '6 of 9 texts', '9 of 9 texts']);
  const soon = chunkingProgress({ total: 9, noun: 'text', cutting: (how) => reported.push(how), clock });
  soon();
  assert.equal(reported.length, 3);
  now += 5000;
  soon();
  assert.equal(reported.at(-1), '2 of 9 texts');
});
