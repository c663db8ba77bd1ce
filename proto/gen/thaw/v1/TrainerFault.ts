// Original file: thaw/v1/jobs.proto


export interface TrainerFault {
  'trainer'?: (string);
  'node'?: (string);
  'code'?: (string);
  'message'?: (string);
}

export interface TrainerFault__Output {
  'trainer': (string);
  'node': (string);
  'code': (string);
  'message': (string);
}
