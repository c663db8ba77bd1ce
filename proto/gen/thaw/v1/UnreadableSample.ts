// Original file: thaw/v1/samples.proto


export interface UnreadableSample {
  'code'?: (string);
  'message'?: (string);
  'isTransient'?: (boolean);
}

export interface UnreadableSample__Output {
  'code': (string);
  'message': (string);
  'isTransient': (boolean);
}
