// Original file: thaw/v1/session.proto

import type { TrainerUsage as _thaw_v1_TrainerUsage, TrainerUsage__Output as _thaw_v1_TrainerUsage__Output } from '../../thaw/v1/TrainerUsage.ts';
import type { Long } from '@grpc/proto-loader';

export interface Heartbeat {
  'generation'?: (number | string | Long);
  'step'?: (number | string | Long);
  'phase'?: (string);
  'ticks'?: (number | string | Long);
  'waitingFor'?: (string);
  'metrics'?: ({[key: string]: number | string});
  'learningRate'?: (number | string);
  'gradientNorm'?: (number | string);
  'samplesPerSecond'?: (number | string);
  'stepSeconds'?: (number | string);
  'done'?: (number | string | Long);
  'total'?: (number | string | Long);
  'phaseSeconds'?: (number | string);
  'ownSeconds'?: (number | string);
  'exchangeSeconds'?: (number | string);
  'gradientBytes'?: (number | string | Long);
  'activitySeconds'?: ({[key: string]: number | string});
  'bucketProblem'?: (string);
  'usage'?: (_thaw_v1_TrainerUsage | null);
  'deviceCall'?: (number | string | Long);
  'awaitsInput'?: (boolean);
  'isCompiling'?: (boolean);
  'smoothedLoss'?: (number | string);
  '_usage'?: "usage";
  '_deviceCall'?: "deviceCall";
  '_awaitsInput'?: "awaitsInput";
  '_isCompiling'?: "isCompiling";
  '_smoothedLoss'?: "smoothedLoss";
}

export interface Heartbeat__Output {
  'generation': (number);
  'step': (number);
  'phase': (string);
  'ticks': (number);
  'waitingFor': (string);
  'metrics': ({[key: string]: number});
  'learningRate': (number);
  'gradientNorm': (number);
  'samplesPerSecond': (number);
  'stepSeconds': (number);
  'done': (number);
  'total': (number);
  'phaseSeconds': (number);
  'ownSeconds': (number);
  'exchangeSeconds': (number);
  'gradientBytes': (number);
  'activitySeconds': ({[key: string]: number});
  'bucketProblem': (string);
  'usage'?: (_thaw_v1_TrainerUsage__Output | null);
  'deviceCall'?: (number);
  'awaitsInput'?: (boolean);
  'isCompiling'?: (boolean);
  'smoothedLoss'?: (number);
  '_usage'?: "usage";
  '_deviceCall'?: "deviceCall";
  '_awaitsInput'?: "awaitsInput";
  '_isCompiling'?: "isCompiling";
  '_smoothedLoss'?: "smoothedLoss";
}
