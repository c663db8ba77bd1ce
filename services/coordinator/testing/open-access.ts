// Access settings without TLS or a token, for tests that are not about access control.

import type { ServerAccess } from '../adapters/grpc-server.ts';

export const openAccess: ServerAccess = {
  job: '01TEST',
  certificates: null,
  token: null,
  refused: () => undefined,
};
