// Original file: thaw/v1/samples.proto

import type { Long } from '@grpc/proto-loader';

export interface SamplesRequest {
  'dataDigest'?: (string);
  'set'?: (string);
  'rows'?: (number)[];
  'offset'?: (number | string | Long);
  'wantsBytes'?: (boolean);
  'end'?: (number | string | Long);
}

export interface SamplesRequest__Output {
  'dataDigest': (string);
  'set': (string);
  'rows': (number)[];
  'offset': (number);
  'wantsBytes': (boolean);
  'end': (number);
}
