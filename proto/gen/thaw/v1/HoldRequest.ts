// Original file: thaw/v1/blobs.proto

import type { BlobPeer as _thaw_v1_BlobPeer, BlobPeer__Output as _thaw_v1_BlobPeer__Output } from '../../thaw/v1/BlobPeer.ts';

export interface HoldRequest {
  'holder'?: (_thaw_v1_BlobPeer | null);
  'stored'?: (string)[];
  'fetching'?: (string)[];
}

export interface HoldRequest__Output {
  'holder': (_thaw_v1_BlobPeer__Output | null);
  'stored': (string)[];
  'fetching': (string)[];
}
