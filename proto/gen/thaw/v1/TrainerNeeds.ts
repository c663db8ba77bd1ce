// Original file: thaw/v1/jobs.proto


export interface TrainerNeeds {
  'processors'?: (number);
  'memoryBytes'?: (number | string);
  'featureBytes'?: (number | string);
  'scratchBytes'?: (number | string);
  'cacheBytes'?: (number | string);
  '_cacheBytes'?: "cacheBytes";
}

export interface TrainerNeeds__Output {
  'processors': (number);
  'memoryBytes': (number);
  'featureBytes': (number);
  'scratchBytes': (number);
  'cacheBytes'?: (number);
  '_cacheBytes'?: "cacheBytes";
}
