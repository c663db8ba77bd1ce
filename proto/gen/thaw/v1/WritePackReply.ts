// Original file: thaw/v1/features.proto


export interface WritePackReply {
  'refusal'?: (string);
}

export interface WritePackReply__Output {
  'refusal': (string);
}
