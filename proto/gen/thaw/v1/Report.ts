// Original file: thaw/v1/session.proto

import type { Trained as _thaw_v1_Trained, Trained__Output as _thaw_v1_Trained__Output } from '../../thaw/v1/Trained.ts';
import type { Evaluated as _thaw_v1_Evaluated, Evaluated__Output as _thaw_v1_Evaluated__Output } from '../../thaw/v1/Evaluated.ts';
import type { Stored as _thaw_v1_Stored, Stored__Output as _thaw_v1_Stored__Output } from '../../thaw/v1/Stored.ts';
import type { Finished as _thaw_v1_Finished, Finished__Output as _thaw_v1_Finished__Output } from '../../thaw/v1/Finished.ts';
import type { FeatureWork as _thaw_v1_FeatureWork, FeatureWork__Output as _thaw_v1_FeatureWork__Output } from '../../thaw/v1/FeatureWork.ts';
import type { Ranked as _thaw_v1_Ranked, Ranked__Output as _thaw_v1_Ranked__Output } from '../../thaw/v1/Ranked.ts';
import type { Halted as _thaw_v1_Halted, Halted__Output as _thaw_v1_Halted__Output } from '../../thaw/v1/Halted.ts';
import type { Prepared as _thaw_v1_Prepared, Prepared__Output as _thaw_v1_Prepared__Output } from '../../thaw/v1/Prepared.ts';
import type { StateReceived as _thaw_v1_StateReceived, StateReceived__Output as _thaw_v1_StateReceived__Output } from '../../thaw/v1/StateReceived.ts';
import type { Completion as _thaw_v1_Completion, Completion__Output as _thaw_v1_Completion__Output } from '../../thaw/v1/Completion.ts';
import type { Diverged as _thaw_v1_Diverged, Diverged__Output as _thaw_v1_Diverged__Output } from '../../thaw/v1/Diverged.ts';
import type { LabelScores as _thaw_v1_LabelScores, LabelScores__Output as _thaw_v1_LabelScores__Output } from '../../thaw/v1/LabelScores.ts';
import type { Long } from '@grpc/proto-loader';

export interface Report {
  'term'?: (number | string | Long);
  'revision'?: (number | string | Long);
  'trained'?: (_thaw_v1_Trained | null);
  'evaluated'?: (_thaw_v1_Evaluated | null);
  'stored'?: (_thaw_v1_Stored | null);
  'finished'?: (_thaw_v1_Finished | null);
  'features'?: (_thaw_v1_FeatureWork | null);
  'ranked'?: (_thaw_v1_Ranked | null);
  'halted'?: (_thaw_v1_Halted | null);
  'prepared'?: (_thaw_v1_Prepared | null);
  'stateReceived'?: (_thaw_v1_StateReceived | null);
  'completions'?: (_thaw_v1_Completion)[];
  'activitySeconds'?: ({[key: string]: number | string});
  'diverged'?: (_thaw_v1_Diverged | null);
  'fingerprints'?: (string);
  'labelScores'?: (_thaw_v1_LabelScores | null);
  'result'?: "trained"|"evaluated"|"stored"|"finished"|"ranked"|"halted"|"prepared"|"stateReceived"|"diverged";
  '_fingerprints'?: "fingerprints";
  '_labelScores'?: "labelScores";
}

export interface Report__Output {
  'term': (number);
  'revision': (number);
  'trained'?: (_thaw_v1_Trained__Output | null);
  'evaluated'?: (_thaw_v1_Evaluated__Output | null);
  'stored'?: (_thaw_v1_Stored__Output | null);
  'finished'?: (_thaw_v1_Finished__Output | null);
  'features': (_thaw_v1_FeatureWork__Output | null);
  'ranked'?: (_thaw_v1_Ranked__Output | null);
  'halted'?: (_thaw_v1_Halted__Output | null);
  'prepared'?: (_thaw_v1_Prepared__Output | null);
  'stateReceived'?: (_thaw_v1_StateReceived__Output | null);
  'completions': (_thaw_v1_Completion__Output)[];
  'activitySeconds': ({[key: string]: number});
  'diverged'?: (_thaw_v1_Diverged__Output | null);
  'fingerprints'?: (string);
  'labelScores'?: (_thaw_v1_LabelScores__Output | null);
  'result'?: "trained"|"evaluated"|"stored"|"finished"|"ranked"|"halted"|"prepared"|"stateReceived"|"diverged";
  '_fingerprints'?: "fingerprints";
  '_labelScores'?: "labelScores";
}
