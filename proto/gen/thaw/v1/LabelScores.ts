// Original file: thaw/v1/session.proto


export interface LabelScores {
  'digest'?: (string);
  'skipped'?: (string);
}

export interface LabelScores__Output {
  'digest': (string);
  'skipped': (string);
}
