// Original file: thaw/v1/session.proto

import type { Train as _thaw_v1_Train, Train__Output as _thaw_v1_Train__Output } from '../../thaw/v1/Train.ts';

export interface Extract {
  'train'?: (_thaw_v1_Train | null);
  'chunks'?: (number);
  'searchStep'?: (string);
  'readsAllTests'?: (boolean);
  '_searchStep'?: "searchStep";
  '_readsAllTests'?: "readsAllTests";
}

export interface Extract__Output {
  'train': (_thaw_v1_Train__Output | null);
  'chunks': (number);
  'searchStep'?: (string);
  'readsAllTests'?: (boolean);
  '_searchStep'?: "searchStep";
  '_readsAllTests'?: "readsAllTests";
}
