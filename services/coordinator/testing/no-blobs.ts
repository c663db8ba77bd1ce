// A stub blob service for tests that request no blobs.

import type { BlobsHandlers } from '@thaw/proto/gen/thaw/v1/Blobs.ts';

export const noBlobs: BlobsHandlers = {
  Fetch: (call) => call.end(),
  Store: (_call, reply) => reply(null, {}),
  Pull: (_call, reply) => reply(null, {}),
  Keep: (_call, reply) => reply(null, {}),
  Locate: (_call, reply) => reply(null, {}),
  Hold: (_call, reply) => reply(null, {}),
};
