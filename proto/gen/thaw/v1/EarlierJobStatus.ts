// Original file: thaw/v1/jobs.proto


export interface EarlierJobStatus {
  'isResumed'?: (boolean);
  'message'?: (string);
}

export interface EarlierJobStatus__Output {
  'isResumed': (boolean);
  'message': (string);
}
