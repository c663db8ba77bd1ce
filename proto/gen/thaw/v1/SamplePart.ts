// Original file: thaw/v1/samples.proto

import type { UnreadableSample as _thaw_v1_UnreadableSample, UnreadableSample__Output as _thaw_v1_UnreadableSample__Output } from '../../thaw/v1/UnreadableSample.ts';
import type { SampleAddress as _thaw_v1_SampleAddress, SampleAddress__Output as _thaw_v1_SampleAddress__Output } from '../../thaw/v1/SampleAddress.ts';
import type { Long } from '@grpc/proto-loader';

export interface SamplePart {
  'row'?: (number);
  'totalBytes'?: (number | string | Long);
  'data'?: (Buffer | Uint8Array | string);
  'unreadable'?: (_thaw_v1_UnreadableSample | null);
  'address'?: (_thaw_v1_SampleAddress | null);
  'isOpenEnded'?: (boolean);
}

export interface SamplePart__Output {
  'row': (number);
  'totalBytes': (number);
  'data': (Buffer);
  'unreadable': (_thaw_v1_UnreadableSample__Output | null);
  'address': (_thaw_v1_SampleAddress__Output | null);
  'isOpenEnded': (boolean);
}
