// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface ChunkAssignment {
  'term'?: (number | string | Long);
  'revision'?: (number | string | Long);
  'chunks'?: (number)[];
  'laterChunks'?: (number | string);
}

export interface ChunkAssignment__Output {
  'term': (number);
  'revision': (number);
  'chunks': (number)[];
  'laterChunks': (number);
}
