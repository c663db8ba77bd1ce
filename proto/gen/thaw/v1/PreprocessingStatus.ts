// Original file: thaw/v1/jobs.proto

import type { Long } from '@grpc/proto-loader';

export interface PreprocessingStatus {
  'podsWanted'?: (number);
  'podsWorking'?: (number);
  'holdsTrainers'?: (boolean);
  'samplesDone'?: (number | string | Long);
  'samples'?: (number | string | Long);
  'fallback'?: (string);
  'cores'?: (number);
  'memoryBytes'?: (number | string);
  'scratchBytes'?: (number | string);
}

export interface PreprocessingStatus__Output {
  'podsWanted': (number);
  'podsWorking': (number);
  'holdsTrainers': (boolean);
  'samplesDone': (number);
  'samples': (number);
  'fallback': (string);
  'cores': (number);
  'memoryBytes': (number);
  'scratchBytes': (number);
}
