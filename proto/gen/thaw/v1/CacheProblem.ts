// Original file: thaw/v1/session.proto


export interface CacheProblem {
  'message'?: (string);
}

export interface CacheProblem__Output {
  'message': (string);
}
