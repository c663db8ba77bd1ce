// Original file: thaw/v1/session.proto


export interface BestEpoch {
  'epoch'?: (number);
  'member'?: (number);
  'isTested'?: (boolean);
  '_member'?: "member";
}

export interface BestEpoch__Output {
  'epoch': (number);
  'member'?: (number);
  'isTested': (boolean);
  '_member'?: "member";
}
