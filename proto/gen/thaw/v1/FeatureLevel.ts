// Original file: thaw/v1/features.proto


export interface FeatureLevel {
  'key'?: (string);
  'name'?: (string);
  'rowBytes'?: (number);
}

export interface FeatureLevel__Output {
  'key': (string);
  'name': (string);
  'rowBytes': (number);
}
