// Original file: thaw/v1/session.proto


export interface _thaw_v1_SkippedSamples_Split {
  'name'?: (string);
  'indices'?: (number)[];
}

export interface _thaw_v1_SkippedSamples_Split__Output {
  'name': (string);
  'indices': (number)[];
}

export interface SkippedSamples {
  'splits'?: (_thaw_v1_SkippedSamples_Split)[];
  'recovery'?: (string);
}

export interface SkippedSamples__Output {
  'splits': (_thaw_v1_SkippedSamples_Split__Output)[];
  'recovery': (string);
}
