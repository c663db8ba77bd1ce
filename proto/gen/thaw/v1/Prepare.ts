// Original file: thaw/v1/session.proto

import type { Train as _thaw_v1_Train, Train__Output as _thaw_v1_Train__Output } from '../../thaw/v1/Train.ts';

export interface Prepare {
  'train'?: (_thaw_v1_Train | null);
}

export interface Prepare__Output {
  'train': (_thaw_v1_Train__Output | null);
}
