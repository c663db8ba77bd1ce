// Original file: thaw/v1/session.proto


export interface _thaw_v1_CompileChoice_Rejected {
  'mode'?: (string);
  'reason'?: (string);
}

export interface _thaw_v1_CompileChoice_Rejected__Output {
  'mode': (string);
  'reason': (string);
}

export interface CompileChoice {
  'mode'?: (string);
  'gpu'?: (string);
  'rejected'?: (_thaw_v1_CompileChoice_Rejected)[];
}

export interface CompileChoice__Output {
  'mode': (string);
  'gpu': (string);
  'rejected': (_thaw_v1_CompileChoice_Rejected__Output)[];
}
