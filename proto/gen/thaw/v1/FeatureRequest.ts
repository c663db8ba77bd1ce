// Original file: thaw/v1/features.proto


export interface FeatureRequest {
  'level'?: (string);
  'name'?: (string);
  'isWritten'?: (boolean);
}

export interface FeatureRequest__Output {
  'level': (string);
  'name': (string);
  'isWritten': (boolean);
}
