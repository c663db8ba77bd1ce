// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface HaltTraining {
  'revision'?: (number | string | Long);
  'nextShards'?: (number)[];
}

export interface HaltTraining__Output {
  'revision': (number);
  'nextShards': (number)[];
}
