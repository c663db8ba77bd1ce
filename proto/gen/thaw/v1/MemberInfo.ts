// Original file: thaw/v1/session.proto


export interface MemberInfo {
  'incarnation'?: (string);
  'name'?: (string);
  'node'?: (string);
  '_node'?: "node";
}

export interface MemberInfo__Output {
  'incarnation': (string);
  'name': (string);
  'node'?: (string);
  '_node'?: "node";
}
