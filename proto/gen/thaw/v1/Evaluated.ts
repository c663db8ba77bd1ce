// Original file: thaw/v1/session.proto

import type { EvaluatedPart as _thaw_v1_EvaluatedPart, EvaluatedPart__Output as _thaw_v1_EvaluatedPart__Output } from '../../thaw/v1/EvaluatedPart.ts';
import type { SparseCounts as _thaw_v1_SparseCounts, SparseCounts__Output as _thaw_v1_SparseCounts__Output } from '../../thaw/v1/SparseCounts.ts';
import type { Jackknife as _thaw_v1_Jackknife, Jackknife__Output as _thaw_v1_Jackknife__Output } from '../../thaw/v1/Jackknife.ts';

export interface Evaluated {
  'parts'?: (_thaw_v1_EvaluatedPart)[];
  'counts'?: ({[key: string]: _thaw_v1_SparseCounts});
  'jackknife'?: (_thaw_v1_Jackknife | null);
  '_jackknife'?: "jackknife";
}

export interface Evaluated__Output {
  'parts': (_thaw_v1_EvaluatedPart__Output)[];
  'counts': ({[key: string]: _thaw_v1_SparseCounts__Output});
  'jackknife'?: (_thaw_v1_Jackknife__Output | null);
  '_jackknife'?: "jackknife";
}
