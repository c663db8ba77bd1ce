// Original file: thaw/v1/session.proto


export interface HeadScore {
  'cut'?: (string);
  'pooling'?: (string);
  'score'?: (number | string);
  'samples'?: (number);
}

export interface HeadScore__Output {
  'cut': (string);
  'pooling': (string);
  'score': (number);
  'samples': (number);
}
