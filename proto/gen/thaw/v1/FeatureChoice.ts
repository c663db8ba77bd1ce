// Original file: thaw/v1/session.proto


export interface FeatureChoice {
  'level'?: (string);
  'otherBits'?: (boolean);
  'readSeconds'?: (number | string);
  'computeSeconds'?: (number | string);
}

export interface FeatureChoice__Output {
  'level': (string);
  'otherBits': (boolean);
  'readSeconds': (number);
  'computeSeconds': (number);
}
