// Original file: thaw/v1/session.proto

import type { EpochSums as _thaw_v1_EpochSums, EpochSums__Output as _thaw_v1_EpochSums__Output } from '../../thaw/v1/EpochSums.ts';
import type { StateTransfer as _thaw_v1_StateTransfer, StateTransfer__Output as _thaw_v1_StateTransfer__Output } from '../../thaw/v1/StateTransfer.ts';
import type { Restarts as _thaw_v1_Restarts, Restarts__Output as _thaw_v1_Restarts__Output } from '../../thaw/v1/Restarts.ts';
import type { Long } from '@grpc/proto-loader';

export interface Train {
  'stage'?: (number);
  'epoch'?: (number);
  'firstStep'?: (number | string | Long);
  'lastStep'?: (number | string | Long);
  'stageFirstStep'?: (number | string | Long);
  'restoreDigest'?: (string);
  'resetOptimizer'?: (boolean);
  'epochFirstStep'?: (number | string | Long);
  'priorSums'?: (_thaw_v1_EpochSums | null);
  'checkpointMember'?: (number);
  'restoring'?: (number)[];
  'transfer'?: (_thaw_v1_StateTransfer | null);
  'stopStep'?: (number | string | Long);
  'restarts'?: (_thaw_v1_Restarts | null);
  'stopSamples'?: (number);
  'mayDiverge'?: (boolean);
  '_stopStep'?: "stopStep";
  '_restarts'?: "restarts";
  '_stopSamples'?: "stopSamples";
  '_mayDiverge'?: "mayDiverge";
}

export interface Train__Output {
  'stage': (number);
  'epoch': (number);
  'firstStep': (number);
  'lastStep': (number);
  'stageFirstStep': (number);
  'restoreDigest': (string);
  'resetOptimizer': (boolean);
  'epochFirstStep': (number);
  'priorSums': (_thaw_v1_EpochSums__Output | null);
  'checkpointMember': (number);
  'restoring': (number)[];
  'transfer': (_thaw_v1_StateTransfer__Output | null);
  'stopStep'?: (number);
  'restarts'?: (_thaw_v1_Restarts__Output | null);
  'stopSamples'?: (number);
  'mayDiverge'?: (boolean);
  '_stopStep'?: "stopStep";
  '_restarts'?: "restarts";
  '_stopSamples'?: "stopSamples";
  '_mayDiverge'?: "mayDiverge";
}
