// Original file: thaw/v1/features.proto

import type { Long } from '@grpc/proto-loader';

export interface ReserveRequest {
  'inUse'?: (string)[];
  'bytes'?: (number | string | Long);
}

export interface ReserveRequest__Output {
  'inUse': (string)[];
  'bytes': (number);
}
