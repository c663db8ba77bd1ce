// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface StateTransfer {
  'member'?: (number);
  'receiving'?: (number)[];
  'bytes'?: (number | string | Long);
  'partBytes'?: (number | string | Long);
}

export interface StateTransfer__Output {
  'member': (number);
  'receiving': (number)[];
  'bytes': (number);
  'partBytes': (number);
}
