// Original file: thaw/v1/session.proto

import type { Tokens as _thaw_v1_Tokens, Tokens__Output as _thaw_v1_Tokens__Output } from '../../thaw/v1/Tokens.ts';
import type { Long } from '@grpc/proto-loader';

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
  'firstRevision'?: (number | string | Long);
  'subsetSamples'?: (number);
  'mayDiverge'?: (boolean);
  '_confidenceThreshold'?: "confidenceThreshold";
  '_firstRevision'?: "firstRevision";
  '_subsetSamples'?: "subsetSamples";
  '_mayDiverge'?: "mayDiverge";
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
  'firstRevision'?: (number);
  'subsetSamples'?: (number);
  'mayDiverge'?: (boolean);
  '_confidenceThreshold'?: "confidenceThreshold";
  '_firstRevision'?: "firstRevision";
  '_subsetSamples'?: "subsetSamples";
  '_mayDiverge'?: "mayDiverge";
}
