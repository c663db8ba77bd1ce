// Original file: thaw/v1/preprocessing.proto


export interface PreprocessingWork {
  'chunks'?: (number)[];
  'isUnknown'?: (boolean);
}

export interface PreprocessingWork__Output {
  'chunks': (number)[];
  'isUnknown': (boolean);
}
