// Original file: thaw/v1/session.proto

import type { Tokens as _thaw_v1_Tokens, Tokens__Output as _thaw_v1_Tokens__Output } from '../../thaw/v1/Tokens.ts';

export interface Evaluate {
  'stage'?: (number);
  'epoch'?: (number);
  'split'?: (string);
  'partOwners'?: (number)[];
  'restoreDigest'?: (string);
  'temperatures'?: (number | string)[];
  'prompts'?: (_thaw_v1_Tokens)[];
  'isForThresholds'?: (boolean);
  'confidenceThreshold'?: (number | string);
  'isOfBest'?: (boolean);
  '_confidenceThreshold'?: "confidenceThreshold";
}

export interface Evaluate__Output {
  'stage': (number);
  'epoch': (number);
  'split': (string);
  'partOwners': (number)[];
  'restoreDigest': (string);
  'temperatures': (number)[];
  'prompts': (_thaw_v1_Tokens__Output)[];
  'isForThresholds': (boolean);
  'confidenceThreshold'?: (number);
  'isOfBest': (boolean);
  '_confidenceThreshold'?: "confidenceThreshold";
}
