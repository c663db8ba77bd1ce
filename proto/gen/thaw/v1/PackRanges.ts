// Original file: thaw/v1/features.proto


export interface PackRanges {
  'ranges'?: (Buffer | Uint8Array | string)[];
}

export interface PackRanges__Output {
  'ranges': (Buffer)[];
}
