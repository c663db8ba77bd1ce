// Original file: thaw/v1/preprocessing.proto


export interface OpenPreprocessingRequest {
  'protocolVersion'?: (number);
}

export interface OpenPreprocessingRequest__Output {
  'protocolVersion': (number);
}
