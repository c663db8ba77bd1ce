// Original file: thaw/v1/session.proto


export interface HeadCandidate {
  'cut'?: (string);
  'pooling'?: (string);
}

export interface HeadCandidate__Output {
  'cut': (string);
  'pooling': (string);
}
