// Original file: thaw/v1/preprocessing.proto

import type { Extracted as _thaw_v1_Extracted, Extracted__Output as _thaw_v1_Extracted__Output } from '../../thaw/v1/Extracted.ts';
import type { Long } from '@grpc/proto-loader';

export interface PreprocessingReport {
  'incarnation'?: (string);
  'cores'?: (number);
  'samples'?: (number | string | Long);
  'extracted'?: (_thaw_v1_Extracted | null);
  'chunkSizes'?: (number)[];
  'isWaitingForBucket'?: (boolean);
  'isLeaving'?: (boolean);
}

export interface PreprocessingReport__Output {
  'incarnation': (string);
  'cores': (number);
  'samples': (number);
  'extracted': (_thaw_v1_Extracted__Output | null);
  'chunkSizes': (number)[];
  'isWaitingForBucket': (boolean);
  'isLeaving': (boolean);
}
