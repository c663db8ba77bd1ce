// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface BestStored {
  'revision'?: (number | string | Long);
  'epoch'?: (number);
  'step'?: (number | string | Long);
  'digest'?: (string);
  'bytes'?: (number | string | Long);
}

export interface BestStored__Output {
  'revision': (number);
  'epoch': (number);
  'step': (number);
  'digest': (string);
  'bytes': (number);
}
