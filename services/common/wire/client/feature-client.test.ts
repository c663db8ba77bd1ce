import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import type { FeatureRequest } from '@thaw/proto/gen/thaw/v1/FeatureRequest.ts';
import type { FeaturesClient } from '@thaw/proto/gen/thaw/v1/Features.ts';
import { listFeatures, locateFeatures } from './feature-client.ts';

test('files are listed from all pages, and a denied URL request is an error', async () => {
  const client = {
    list: ({ key }: { key: string }) => Readable.from([{ files: [`${key} 1`, `${key} 2`] }, { files: [`${key} 3`] }]),
    locate(
      { name, isWritten }: FeatureRequest,
      _options: object,
      reply: (error: object | null, value?: object) => void,
    ) {
      if (isWritten) reply({ code: status.PERMISSION_DENIED, details: 'only read' });
      else reply(null, { url: `place of ${name}` });
    },
  } as unknown as FeaturesClient;
  assert.deepEqual(await listFeatures(client, 'a', {}), ['a 1', 'a 2', 'a 3']);
  const locate = (isWritten: boolean) => locateFeatures(client, { level: 'a', name: 'b', isWritten }, {});
  assert.equal(await locate(false), 'place of b');
  await assert.rejects(locate(true), { code: 'AccessDenied', message: 'looking for shared features: only read' });
});
