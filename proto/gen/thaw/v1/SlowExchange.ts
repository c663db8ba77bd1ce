// Original file: thaw/v1/jobs.proto


export interface SlowExchange {
  'stage'?: (string);
  'share'?: (number | string);
  'localSteps'?: (number);
  'trainers'?: (number);
}

export interface SlowExchange__Output {
  'stage': (string);
  'share': (number);
  'localSteps': (number);
  'trainers': (number);
}
