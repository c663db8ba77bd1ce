// Authorization rules: the role that each gRPC method requires, and the methods that are open to read-only viewers.

import type { Rule, Rules } from '@thaw/common/wire/server/check-callers.ts';

const anybody: Rule = { role: null, token: 'never' };
const reader: Rule = { role: null, token: 'inTheClear' };
const operator: Rule = { role: 'operator', token: 'inTheClear' };
const trainer: Rule = { role: 'trainer', token: 'always' };

export const callers: Rules = {
  '/thaw.v1.Session/Open': trainer,
  '/thaw.v1.Blobs/Fetch': trainer,
  '/thaw.v1.Blobs/Store': trainer,
  '/thaw.v1.Blobs/Pull': trainer,
  '/thaw.v1.Blobs/Keep': trainer,
  '/thaw.v1.Blobs/Locate': trainer,
  '/thaw.v1.Blobs/Hold': trainer,
  '/thaw.v1.Samples/Fetch': trainer,
  '/thaw.v1.Features/List': trainer,
  '/thaw.v1.Features/Read': trainer,
  '/thaw.v1.Features/Write': trainer,
  '/thaw.v1.Features/Reserve': trainer,
  '/thaw.v1.Features/Locate': trainer,
  '/thaw.v1.Preprocessing/Open': trainer,
  '/thaw.v1.Preprocessing/Report': trainer,
  '/thaw.v1.Jobs/Get': reader,
  '/thaw.v1.Jobs/Watch': reader,
  '/thaw.v1.Jobs/Cancel': operator,
  '/thaw.v1.Jobs/Scale': operator,
  '/thaw.v1.Jobs/Suspend': operator,
  '/thaw.v1.Jobs/Resume': operator,
  '/thaw.v1.Jobs/ReportExit': operator,
  '/grpc.health.v1.Health/Check': anybody,
  '/grpc.health.v1.Health/Watch': anybody,
};

/** Rules for the server that `kubectl port-forward` reaches. Anyone who can forward a port has read-only access. */
export const viewers: Rules = {
  '/thaw.v1.Jobs/Get': anybody,
  '/thaw.v1.Jobs/Watch': anybody,
  '/grpc.health.v1.Health/Check': anybody,
  '/grpc.health.v1.Health/Watch': anybody,
};
