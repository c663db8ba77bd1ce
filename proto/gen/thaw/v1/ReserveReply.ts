// Original file: thaw/v1/features.proto

import type { Long } from '@grpc/proto-loader';

export interface ReserveReply {
  'bytes'?: (number | string | Long);
}

export interface ReserveReply__Output {
  'bytes': (number);
}
