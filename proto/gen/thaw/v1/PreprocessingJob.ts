// Original file: thaw/v1/preprocessing.proto


export interface PreprocessingJob {
  'uid'?: (string);
  'jobDigest'?: (string);
  'manifestDigest'?: (string);
  'dataRoot'?: (string);
  'sharedFolder'?: (string);
  'chunks'?: (number);
}

export interface PreprocessingJob__Output {
  'uid': (string);
  'jobDigest': (string);
  'manifestDigest': (string);
  'dataRoot': (string);
  'sharedFolder': (string);
  'chunks': (number);
}
