// Original file: thaw/v1/jobs.proto


export interface RunServing {
  'isServed'?: (boolean);
  'reason'?: (string);
  'before'?: (string);
}

export interface RunServing__Output {
  'isServed': (boolean);
  'reason': (string);
  'before': (string);
}
