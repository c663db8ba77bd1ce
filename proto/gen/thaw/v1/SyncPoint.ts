// Original file: thaw/v1/session.proto

import type { TakeCheckpoint as _thaw_v1_TakeCheckpoint, TakeCheckpoint__Output as _thaw_v1_TakeCheckpoint__Output } from '../../thaw/v1/TakeCheckpoint.ts';
import type { HaltTraining as _thaw_v1_HaltTraining, HaltTraining__Output as _thaw_v1_HaltTraining__Output } from '../../thaw/v1/HaltTraining.ts';
import type { Long } from '@grpc/proto-loader';

export interface SyncPoint {
  'term'?: (number | string | Long);
  'number'?: (number);
  'checkpoint'?: (_thaw_v1_TakeCheckpoint | null);
  'halt'?: (_thaw_v1_HaltTraining | null);
  'change'?: "checkpoint"|"halt";
}

export interface SyncPoint__Output {
  'term': (number);
  'number': (number);
  'checkpoint'?: (_thaw_v1_TakeCheckpoint__Output | null);
  'halt'?: (_thaw_v1_HaltTraining__Output | null);
  'change'?: "checkpoint"|"halt";
}
