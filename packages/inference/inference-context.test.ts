import assert from 'node:assert/strict';
import { it } from 'node:test';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { withInferenceContext } from './inference-context.ts';

it('a bucket request is retried only while its command runs', async (context) => {
  const cwd = await temporaryFolder(context);
  let pauseAfterFailure = (): unknown => undefined;
  await withInferenceContext(capturedWorld({ cwd, cacheDirectory: cwd }), async ({ world }) => {
    pauseAfterFailure = () => world.s3.outages?.deadline.failed({ shown: 'a.mp4' }, 'refused', 250);
    assert.equal(pauseAfterFailure(), 250);
  });
  assert.throws(pauseAfterFailure, { code: 'BucketUnavailable' });
});
