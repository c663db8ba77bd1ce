// Original file: thaw/v1/session.proto

import type { Welcome as _thaw_v1_Welcome, Welcome__Output as _thaw_v1_Welcome__Output } from '../../thaw/v1/Welcome.ts';
import type { Refusal as _thaw_v1_Refusal, Refusal__Output as _thaw_v1_Refusal__Output } from '../../thaw/v1/Refusal.ts';
import type { Directive as _thaw_v1_Directive, Directive__Output as _thaw_v1_Directive__Output } from '../../thaw/v1/Directive.ts';
import type { SyncPoint as _thaw_v1_SyncPoint, SyncPoint__Output as _thaw_v1_SyncPoint__Output } from '../../thaw/v1/SyncPoint.ts';
import type { ChunkAssignment as _thaw_v1_ChunkAssignment, ChunkAssignment__Output as _thaw_v1_ChunkAssignment__Output } from '../../thaw/v1/ChunkAssignment.ts';

export interface CoordinatorMessage {
  'welcome'?: (_thaw_v1_Welcome | null);
  'refusal'?: (_thaw_v1_Refusal | null);
  'directive'?: (_thaw_v1_Directive | null);
  'syncPoint'?: (_thaw_v1_SyncPoint | null);
  'chunks'?: (_thaw_v1_ChunkAssignment | null);
  'body'?: "welcome"|"refusal"|"directive"|"syncPoint"|"chunks";
}

export interface CoordinatorMessage__Output {
  'welcome'?: (_thaw_v1_Welcome__Output | null);
  'refusal'?: (_thaw_v1_Refusal__Output | null);
  'directive'?: (_thaw_v1_Directive__Output | null);
  'syncPoint'?: (_thaw_v1_SyncPoint__Output | null);
  'chunks'?: (_thaw_v1_ChunkAssignment__Output | null);
  'body'?: "welcome"|"refusal"|"directive"|"syncPoint"|"chunks";
}
