// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface Restarts {
  'abandonedSteps'?: (number | string | Long);
  'rateFactor'?: (number | string);
  'abandonedRounds'?: (number | string | Long);
}

export interface Restarts__Output {
  'abandonedSteps': (number);
  'rateFactor': (number);
  'abandonedRounds': (number);
}
