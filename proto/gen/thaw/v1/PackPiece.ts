// Original file: thaw/v1/features.proto

import type { FeatureLevel as _thaw_v1_FeatureLevel, FeatureLevel__Output as _thaw_v1_FeatureLevel__Output } from '../../thaw/v1/FeatureLevel.ts';

export interface PackPiece {
  'level'?: (_thaw_v1_FeatureLevel | null);
  'name'?: (string);
  'data'?: (Buffer | Uint8Array | string);
}

export interface PackPiece__Output {
  'level': (_thaw_v1_FeatureLevel__Output | null);
  'name': (string);
  'data': (Buffer);
}
