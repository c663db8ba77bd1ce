// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface _thaw_v1_BadSamples_Sample {
  'split'?: (string);
  'id'?: (string);
  'reason'?: (string);
  'index'?: (number);
  'skippedFromStep'?: (number | string | Long);
  'recoveredAtStep'?: (number | string | Long);
  '_index'?: "index";
  '_skippedFromStep'?: "skippedFromStep";
  '_recoveredAtStep'?: "recoveredAtStep";
}

export interface _thaw_v1_BadSamples_Sample__Output {
  'split': (string);
  'id': (string);
  'reason': (string);
  'index'?: (number);
  'skippedFromStep'?: (number);
  'recoveredAtStep'?: (number);
  '_index'?: "index";
  '_skippedFromStep'?: "skippedFromStep";
  '_recoveredAtStep'?: "recoveredAtStep";
}

export interface BadSamples {
  'samples'?: (_thaw_v1_BadSamples_Sample)[];
}

export interface BadSamples__Output {
  'samples': (_thaw_v1_BadSamples_Sample__Output)[];
}
