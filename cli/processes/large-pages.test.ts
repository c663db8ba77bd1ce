import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withLargePages } from './large-pages.ts';

test('trainers enable huge pages for malloc, unless the user has set GLIBC_TUNABLES', () => {
  assert.deepEqual(withLargePages({ A: '1' }), { A: '1', GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1' });
  const tuned = { GLIBC_TUNABLES: 'glibc.malloc.arena_max=2' };
  assert.deepEqual(withLargePages(tuned), tuned);
});
