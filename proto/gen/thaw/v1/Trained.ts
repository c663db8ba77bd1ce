// Original file: thaw/v1/session.proto

import type { EpochSums as _thaw_v1_EpochSums, EpochSums__Output as _thaw_v1_EpochSums__Output } from '../../thaw/v1/EpochSums.ts';
import type { StepSeconds as _thaw_v1_StepSeconds, StepSeconds__Output as _thaw_v1_StepSeconds__Output } from '../../thaw/v1/StepSeconds.ts';
import type { Long } from '@grpc/proto-loader';

export interface Trained {
  'appliedStep'?: (number | string | Long);
  'stateDigest'?: (string);
  'sums'?: (_thaw_v1_EpochSums | null);
  'seconds'?: (_thaw_v1_StepSeconds | null);
  'frozenIntact'?: (boolean);
  'flopsPerSecond'?: (number | string);
  '_flopsPerSecond'?: "flopsPerSecond";
}

export interface Trained__Output {
  'appliedStep': (number);
  'stateDigest': (string);
  'sums': (_thaw_v1_EpochSums__Output | null);
  'seconds': (_thaw_v1_StepSeconds__Output | null);
  'frozenIntact': (boolean);
  'flopsPerSecond'?: (number);
  '_flopsPerSecond'?: "flopsPerSecond";
}
