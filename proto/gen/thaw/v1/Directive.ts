// Original file: thaw/v1/session.proto

import type { GenerationInfo as _thaw_v1_GenerationInfo, GenerationInfo__Output as _thaw_v1_GenerationInfo__Output } from '../../thaw/v1/GenerationInfo.ts';
import type { Wait as _thaw_v1_Wait, Wait__Output as _thaw_v1_Wait__Output } from '../../thaw/v1/Wait.ts';
import type { Train as _thaw_v1_Train, Train__Output as _thaw_v1_Train__Output } from '../../thaw/v1/Train.ts';
import type { Evaluate as _thaw_v1_Evaluate, Evaluate__Output as _thaw_v1_Evaluate__Output } from '../../thaw/v1/Evaluate.ts';
import type { StoreState as _thaw_v1_StoreState, StoreState__Output as _thaw_v1_StoreState__Output } from '../../thaw/v1/StoreState.ts';
import type { Finish as _thaw_v1_Finish, Finish__Output as _thaw_v1_Finish__Output } from '../../thaw/v1/Finish.ts';
import type { RankBlocks as _thaw_v1_RankBlocks, RankBlocks__Output as _thaw_v1_RankBlocks__Output } from '../../thaw/v1/RankBlocks.ts';
import type { Halt as _thaw_v1_Halt, Halt__Output as _thaw_v1_Halt__Output } from '../../thaw/v1/Halt.ts';
import type { Prepare as _thaw_v1_Prepare, Prepare__Output as _thaw_v1_Prepare__Output } from '../../thaw/v1/Prepare.ts';
import type { BestEpoch as _thaw_v1_BestEpoch, BestEpoch__Output as _thaw_v1_BestEpoch__Output } from '../../thaw/v1/BestEpoch.ts';
import type { Extract as _thaw_v1_Extract, Extract__Output as _thaw_v1_Extract__Output } from '../../thaw/v1/Extract.ts';
import type { HeadCandidate as _thaw_v1_HeadCandidate, HeadCandidate__Output as _thaw_v1_HeadCandidate__Output } from '../../thaw/v1/HeadCandidate.ts';
import type { SkippedSamples as _thaw_v1_SkippedSamples, SkippedSamples__Output as _thaw_v1_SkippedSamples__Output } from '../../thaw/v1/SkippedSamples.ts';
import type { Prefetch as _thaw_v1_Prefetch, Prefetch__Output as _thaw_v1_Prefetch__Output } from '../../thaw/v1/Prefetch.ts';
import type { Long } from '@grpc/proto-loader';

export interface Directive {
  'term'?: (number | string | Long);
  'revision'?: (number | string | Long);
  'generation'?: (_thaw_v1_GenerationInfo | null);
  'wait'?: (_thaw_v1_Wait | null);
  'train'?: (_thaw_v1_Train | null);
  'evaluate'?: (_thaw_v1_Evaluate | null);
  'store'?: (_thaw_v1_StoreState | null);
  'finish'?: (_thaw_v1_Finish | null);
  'rankBlocks'?: (_thaw_v1_RankBlocks | null);
  'rankedBlocks'?: (string)[];
  'halt'?: (_thaw_v1_Halt | null);
  'prepare'?: (_thaw_v1_Prepare | null);
  'best'?: (_thaw_v1_BestEpoch | null);
  'extract'?: (_thaw_v1_Extract | null);
  'head'?: (_thaw_v1_HeadCandidate | null);
  'skipped'?: (_thaw_v1_SkippedSamples | null);
  'prefetch'?: (_thaw_v1_Prefetch | null);
  'work'?: "wait"|"train"|"evaluate"|"store"|"finish"|"rankBlocks"|"halt"|"prepare"|"extract";
  '_head'?: "head";
  '_skipped'?: "skipped";
  '_prefetch'?: "prefetch";
}

export interface Directive__Output {
  'term': (number);
  'revision': (number);
  'generation': (_thaw_v1_GenerationInfo__Output | null);
  'wait'?: (_thaw_v1_Wait__Output | null);
  'train'?: (_thaw_v1_Train__Output | null);
  'evaluate'?: (_thaw_v1_Evaluate__Output | null);
  'store'?: (_thaw_v1_StoreState__Output | null);
  'finish'?: (_thaw_v1_Finish__Output | null);
  'rankBlocks'?: (_thaw_v1_RankBlocks__Output | null);
  'rankedBlocks': (string)[];
  'halt'?: (_thaw_v1_Halt__Output | null);
  'prepare'?: (_thaw_v1_Prepare__Output | null);
  'best': (_thaw_v1_BestEpoch__Output | null);
  'extract'?: (_thaw_v1_Extract__Output | null);
  'head'?: (_thaw_v1_HeadCandidate__Output | null);
  'skipped'?: (_thaw_v1_SkippedSamples__Output | null);
  'prefetch'?: (_thaw_v1_Prefetch__Output | null);
  'work'?: "wait"|"train"|"evaluate"|"store"|"finish"|"rankBlocks"|"halt"|"prepare"|"extract";
  '_head'?: "head";
  '_skipped'?: "skipped";
  '_prefetch'?: "prefetch";
}
