// Original file: thaw/v1/session.proto

import type { CompileChoice as _thaw_v1_CompileChoice, CompileChoice__Output as _thaw_v1_CompileChoice__Output } from '../../thaw/v1/CompileChoice.ts';
import type { Prefetch as _thaw_v1_Prefetch, Prefetch__Output as _thaw_v1_Prefetch__Output } from '../../thaw/v1/Prefetch.ts';
import type { Long } from '@grpc/proto-loader';

export interface Welcome {
  'uid'?: (string);
  'term'?: (number | string | Long);
  'runToken'?: (string);
  'natsUrl'?: (string);
  'jobDigest'?: (string);
  'graphDigest'?: (string);
  'manifestDigest'?: (string);
  'weightsDigests'?: (string)[];
  'dataRoot'?: (string);
  'previousGraphDigest'?: (string);
  'name'?: (string);
  'sharedFolder'?: (string);
  'stageGpuBytes'?: (number | string | Long)[];
  'compilation'?: (_thaw_v1_CompileChoice | null);
  'checkDigests'?: (string)[];
  'prefetch'?: (_thaw_v1_Prefetch | null);
  '_compilation'?: "compilation";
  '_prefetch'?: "prefetch";
}

export interface Welcome__Output {
  'uid': (string);
  'term': (number);
  'runToken': (string);
  'natsUrl': (string);
  'jobDigest': (string);
  'graphDigest': (string);
  'manifestDigest': (string);
  'weightsDigests': (string)[];
  'dataRoot': (string);
  'previousGraphDigest': (string);
  'name': (string);
  'sharedFolder': (string);
  'stageGpuBytes': (number)[];
  'compilation'?: (_thaw_v1_CompileChoice__Output | null);
  'checkDigests': (string)[];
  'prefetch'?: (_thaw_v1_Prefetch__Output | null);
  '_compilation'?: "compilation";
  '_prefetch'?: "prefetch";
}
