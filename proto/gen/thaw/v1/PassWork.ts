// Original file: thaw/v1/session.proto


export interface PassWork {
  'makesCopies'?: (boolean);
  'chunks'?: (number);
}

export interface PassWork__Output {
  'makesCopies': (boolean);
  'chunks': (number);
}
