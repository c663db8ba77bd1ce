// Original file: thaw/v1/jobs.proto

import type { JobProgress as _thaw_v1_JobProgress, JobProgress__Output as _thaw_v1_JobProgress__Output } from '../../thaw/v1/JobProgress.ts';
import type { ScaleAdvice as _thaw_v1_ScaleAdvice, ScaleAdvice__Output as _thaw_v1_ScaleAdvice__Output } from '../../thaw/v1/ScaleAdvice.ts';
import type { TrainerNeeds as _thaw_v1_TrainerNeeds, TrainerNeeds__Output as _thaw_v1_TrainerNeeds__Output } from '../../thaw/v1/TrainerNeeds.ts';
import type { TrialStanding as _thaw_v1_TrialStanding, TrialStanding__Output as _thaw_v1_TrialStanding__Output } from '../../thaw/v1/TrialStanding.ts';
import type { RunServing as _thaw_v1_RunServing, RunServing__Output as _thaw_v1_RunServing__Output } from '../../thaw/v1/RunServing.ts';
import type { SlowExchange as _thaw_v1_SlowExchange, SlowExchange__Output as _thaw_v1_SlowExchange__Output } from '../../thaw/v1/SlowExchange.ts';
import type { IdleTrainers as _thaw_v1_IdleTrainers, IdleTrainers__Output as _thaw_v1_IdleTrainers__Output } from '../../thaw/v1/IdleTrainers.ts';
import type { TrainerFault as _thaw_v1_TrainerFault, TrainerFault__Output as _thaw_v1_TrainerFault__Output } from '../../thaw/v1/TrainerFault.ts';
import type { EarlierJobStatus as _thaw_v1_EarlierJobStatus, EarlierJobStatus__Output as _thaw_v1_EarlierJobStatus__Output } from '../../thaw/v1/EarlierJobStatus.ts';
import type { PreprocessingStatus as _thaw_v1_PreprocessingStatus, PreprocessingStatus__Output as _thaw_v1_PreprocessingStatus__Output } from '../../thaw/v1/PreprocessingStatus.ts';
import type { Long } from '@grpc/proto-loader';

export interface JobStatus {
  'uid'?: (string);
  'name'?: (string);
  'state'?: (string);
  'reason'?: (string);
  'message'?: (string);
  'jobDigest'?: (string);
  'generation'?: (number | string | Long);
  'trainersReady'?: (number);
  'trainersWanted'?: (number);
  'progress'?: (_thaw_v1_JobProgress | null);
  'weightsDigest'?: (string);
  'guests'?: (number);
  'trainersAsked'?: (number);
  'trainersMax'?: (number);
  'advice'?: (_thaw_v1_ScaleAdvice | null);
  'trainerNeeds'?: (_thaw_v1_TrainerNeeds | null);
  'standing'?: (_thaw_v1_TrialStanding | null);
  'serving'?: (_thaw_v1_RunServing | null);
  'slowExchange'?: (_thaw_v1_SlowExchange | null);
  'idle'?: (_thaw_v1_IdleTrainers | null);
  'cacheWarning'?: (string);
  'faults'?: (_thaw_v1_TrainerFault)[];
  'earlierJob'?: (_thaw_v1_EarlierJobStatus | null);
  'preprocessing'?: (_thaw_v1_PreprocessingStatus | null);
  '_idle'?: "idle";
  '_earlierJob'?: "earlierJob";
  '_cacheWarning'?: "cacheWarning";
  '_preprocessing'?: "preprocessing";
}

export interface JobStatus__Output {
  'uid': (string);
  'name': (string);
  'state': (string);
  'reason': (string);
  'message': (string);
  'jobDigest': (string);
  'generation': (number);
  'trainersReady': (number);
  'trainersWanted': (number);
  'progress': (_thaw_v1_JobProgress__Output | null);
  'weightsDigest': (string);
  'guests': (number);
  'trainersAsked': (number);
  'trainersMax': (number);
  'advice': (_thaw_v1_ScaleAdvice__Output | null);
  'trainerNeeds': (_thaw_v1_TrainerNeeds__Output | null);
  'standing': (_thaw_v1_TrialStanding__Output | null);
  'serving': (_thaw_v1_RunServing__Output | null);
  'slowExchange': (_thaw_v1_SlowExchange__Output | null);
  'idle'?: (_thaw_v1_IdleTrainers__Output | null);
  'cacheWarning'?: (string);
  'faults': (_thaw_v1_TrainerFault__Output)[];
  'earlierJob'?: (_thaw_v1_EarlierJobStatus__Output | null);
  'preprocessing'?: (_thaw_v1_PreprocessingStatus__Output | null);
  '_idle'?: "idle";
  '_earlierJob'?: "earlierJob";
  '_cacheWarning'?: "cacheWarning";
  '_preprocessing'?: "preprocessing";
}
