// Original file: thaw/v1/session.proto

import type { SparseCounts as _thaw_v1_SparseCounts, SparseCounts__Output as _thaw_v1_SparseCounts__Output } from '../../thaw/v1/SparseCounts.ts';
import type { KeptSamples as _thaw_v1_KeptSamples, KeptSamples__Output as _thaw_v1_KeptSamples__Output } from '../../thaw/v1/KeptSamples.ts';
import type { Long } from '@grpc/proto-loader';

export interface EvaluatedPart {
  'part'?: (number);
  'count'?: (number | string | Long);
  'badSamples'?: (number);
  'sums'?: ({[key: string]: number | string | Long});
  'counts'?: ({[key: string]: _thaw_v1_SparseCounts});
  'kept'?: ({[key: string]: _thaw_v1_KeptSamples});
  'leftOut'?: (number);
  '_leftOut'?: "leftOut";
}

export interface EvaluatedPart__Output {
  'part': (number);
  'count': (number);
  'badSamples': (number);
  'sums': ({[key: string]: number});
  'counts': ({[key: string]: _thaw_v1_SparseCounts__Output});
  'kept': ({[key: string]: _thaw_v1_KeptSamples__Output});
  'leftOut'?: (number);
  '_leftOut'?: "leftOut";
}
