// Original file: thaw/v1/blobs.proto

import type { BlobPeer as _thaw_v1_BlobPeer, BlobPeer__Output as _thaw_v1_BlobPeer__Output } from '../../thaw/v1/BlobPeer.ts';

export interface LocateRequest {
  'digest'?: (string);
  'caller'?: (_thaw_v1_BlobPeer | null);
  'failed'?: (string)[];
}

export interface LocateRequest__Output {
  'digest': (string);
  'caller': (_thaw_v1_BlobPeer__Output | null);
  'failed': (string)[];
}
