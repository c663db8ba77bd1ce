// Original file: thaw/v1/session.proto

import type { FeatureWork as _thaw_v1_FeatureWork, FeatureWork__Output as _thaw_v1_FeatureWork__Output } from '../../thaw/v1/FeatureWork.ts';
import type { HeadScore as _thaw_v1_HeadScore, HeadScore__Output as _thaw_v1_HeadScore__Output } from '../../thaw/v1/HeadScore.ts';
import type { PassWork as _thaw_v1_PassWork, PassWork__Output as _thaw_v1_PassWork__Output } from '../../thaw/v1/PassWork.ts';
import type { Long } from '@grpc/proto-loader';

export interface Extracted {
  'revision'?: (number | string | Long);
  'finished'?: (number)[];
  'capacity'?: (number);
  'room'?: (string);
  'features'?: (_thaw_v1_FeatureWork | null);
  'scores'?: (_thaw_v1_HeadScore)[];
  'refusals'?: (number);
  'work'?: (_thaw_v1_PassWork | null);
  '_refusals'?: "refusals";
  '_work'?: "work";
}

export interface Extracted__Output {
  'revision': (number);
  'finished': (number)[];
  'capacity': (number);
  'room': (string);
  'features': (_thaw_v1_FeatureWork__Output | null);
  'scores': (_thaw_v1_HeadScore__Output)[];
  'refusals'?: (number);
  'work'?: (_thaw_v1_PassWork__Output | null);
  '_refusals'?: "refusals";
  '_work'?: "work";
}
