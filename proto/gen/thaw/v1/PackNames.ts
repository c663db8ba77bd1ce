// Original file: thaw/v1/features.proto


export interface PackNames {
  'names'?: (string)[];
}

export interface PackNames__Output {
  'names': (string)[];
}
