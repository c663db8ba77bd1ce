// Original file: thaw/v1/samples.proto

import type { Long } from '@grpc/proto-loader';

export interface SampleAddress {
  'url'?: (string);
  'stamp'?: (string);
  'offset'?: (number | string | Long);
  'bytes'?: (number | string | Long);
}

export interface SampleAddress__Output {
  'url': (string);
  'stamp': (string);
  'offset': (number);
  'bytes': (number);
}
