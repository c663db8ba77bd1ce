// Original file: thaw/v1/session.proto


export interface Prefetch {
  'stage'?: (number);
  'rank'?: (number);
  'shardOwners'?: (number)[];
}

export interface Prefetch__Output {
  'stage': (number);
  'rank': (number);
  'shardOwners': (number)[];
}
