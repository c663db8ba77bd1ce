// Original file: thaw/v1/features.proto

import type { FeatureLevel as _thaw_v1_FeatureLevel, FeatureLevel__Output as _thaw_v1_FeatureLevel__Output } from '../../thaw/v1/FeatureLevel.ts';

export interface _thaw_v1_ReadPacksRequest_Range {
  'name'?: (string);
  'offset'?: (number);
  'bytes'?: (number);
}

export interface _thaw_v1_ReadPacksRequest_Range__Output {
  'name': (string);
  'offset': (number);
  'bytes': (number);
}

export interface ReadPacksRequest {
  'level'?: (_thaw_v1_FeatureLevel | null);
  'ranges'?: (_thaw_v1_ReadPacksRequest_Range)[];
}

export interface ReadPacksRequest__Output {
  'level': (_thaw_v1_FeatureLevel__Output | null);
  'ranges': (_thaw_v1_ReadPacksRequest_Range__Output)[];
}
