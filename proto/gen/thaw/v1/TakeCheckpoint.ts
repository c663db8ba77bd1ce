// Original file: thaw/v1/session.proto


export interface TakeCheckpoint {
  'member'?: (number);
}

export interface TakeCheckpoint__Output {
  'member': (number);
}
