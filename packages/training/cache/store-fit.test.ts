import { test } from 'node:test';
import { goldenFile } from '../../../test/support/golden.ts';
import { fitText } from './store-fit.ts';

const golden = goldenFile(import.meta.url);
const sizes = { cached: 3, wanted: 6, cachedBytes: 1.5e6, wantedBytes: 3e6 };

for (const [what, disk] of [
  ['features', 'none'],
  ['features', 'used'],
  ['pixels', 'none'],
] as const) {
  test(`the message that ${what} do not fit in the cache has the expected wording (disk cache: ${disk})`, () => {
    golden(`${what}, disk ${disk}`, fitText({ ...sizes, what, disk }));
  });
}
