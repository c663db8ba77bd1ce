// Original file: thaw/v1/jobs.proto


export interface IdleTrainers {
  'trainers'?: (number);
  'reason'?: (string);
}

export interface IdleTrainers__Output {
  'trainers': (number);
  'reason': (string);
}
