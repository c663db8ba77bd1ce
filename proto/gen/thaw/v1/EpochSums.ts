// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface EpochSums {
  'count'?: (number | string | Long);
  'stepsSkipped'?: (number);
  'learningRate'?: (number | string);
  'totals'?: ({[key: string]: number | string | Long});
  'hasDiverged'?: (boolean);
  '_hasDiverged'?: "hasDiverged";
}

export interface EpochSums__Output {
  'count': (number);
  'stepsSkipped': (number);
  'learningRate': (number);
  'totals': ({[key: string]: number});
  'hasDiverged'?: (boolean);
  '_hasDiverged'?: "hasDiverged";
}
