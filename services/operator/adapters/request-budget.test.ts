import assert from 'node:assert/strict';
import { it } from 'node:test';
import { requestBudget } from './request-budget.ts';

it('the API rate limiter allows a burst of 40 requests, then 20 per second', async () => {
  let now = 0;
  const budget = requestBudget(() => now);
  /** How many of so many requests go without waiting for a timer. */
  const atOnce = async (count: number): Promise<number> => {
    let gone = 0;
    const takes = Array.from({ length: count }, () => budget.take().then(() => gone++));
    await Promise.resolve();
    const early = gone;
    await Promise.all(takes);
    return early;
  };
  now += 3_600_000;
  assert.equal(await atOnce(41), 40);
  now += 1000;
  assert.equal(await atOnce(20), 19, 'the one that waited has used up a place');
  assert.equal(budget.taken, 61);
});
