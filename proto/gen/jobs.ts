import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { CancelJobRequest as _thaw_v1_CancelJobRequest, CancelJobRequest__Output as _thaw_v1_CancelJobRequest__Output } from './thaw/v1/CancelJobRequest.ts';
import type { EarlierJobStatus as _thaw_v1_EarlierJobStatus, EarlierJobStatus__Output as _thaw_v1_EarlierJobStatus__Output } from './thaw/v1/EarlierJobStatus.ts';
import type { GetJobRequest as _thaw_v1_GetJobRequest, GetJobRequest__Output as _thaw_v1_GetJobRequest__Output } from './thaw/v1/GetJobRequest.ts';
import type { IdleTrainers as _thaw_v1_IdleTrainers, IdleTrainers__Output as _thaw_v1_IdleTrainers__Output } from './thaw/v1/IdleTrainers.ts';
import type { JobOutlook as _thaw_v1_JobOutlook, JobOutlook__Output as _thaw_v1_JobOutlook__Output } from './thaw/v1/JobOutlook.ts';
import type { JobProgress as _thaw_v1_JobProgress, JobProgress__Output as _thaw_v1_JobProgress__Output } from './thaw/v1/JobProgress.ts';
import type { JobStatus as _thaw_v1_JobStatus, JobStatus__Output as _thaw_v1_JobStatus__Output } from './thaw/v1/JobStatus.ts';
import type { JobUpdate as _thaw_v1_JobUpdate, JobUpdate__Output as _thaw_v1_JobUpdate__Output } from './thaw/v1/JobUpdate.ts';
import type { JobsClient as _thaw_v1_JobsClient, JobsDefinition as _thaw_v1_JobsDefinition } from './thaw/v1/Jobs.ts';
import type { PreprocessingStatus as _thaw_v1_PreprocessingStatus, PreprocessingStatus__Output as _thaw_v1_PreprocessingStatus__Output } from './thaw/v1/PreprocessingStatus.ts';
import type { ReportExitRequest as _thaw_v1_ReportExitRequest, ReportExitRequest__Output as _thaw_v1_ReportExitRequest__Output } from './thaw/v1/ReportExitRequest.ts';
import type { ReportExitResponse as _thaw_v1_ReportExitResponse, ReportExitResponse__Output as _thaw_v1_ReportExitResponse__Output } from './thaw/v1/ReportExitResponse.ts';
import type { ResumeJobRequest as _thaw_v1_ResumeJobRequest, ResumeJobRequest__Output as _thaw_v1_ResumeJobRequest__Output } from './thaw/v1/ResumeJobRequest.ts';
import type { RunServing as _thaw_v1_RunServing, RunServing__Output as _thaw_v1_RunServing__Output } from './thaw/v1/RunServing.ts';
import type { ScaleAdvice as _thaw_v1_ScaleAdvice, ScaleAdvice__Output as _thaw_v1_ScaleAdvice__Output } from './thaw/v1/ScaleAdvice.ts';
import type { ScaleJobRequest as _thaw_v1_ScaleJobRequest, ScaleJobRequest__Output as _thaw_v1_ScaleJobRequest__Output } from './thaw/v1/ScaleJobRequest.ts';
import type { SlowExchange as _thaw_v1_SlowExchange, SlowExchange__Output as _thaw_v1_SlowExchange__Output } from './thaw/v1/SlowExchange.ts';
import type { SuspendJobRequest as _thaw_v1_SuspendJobRequest, SuspendJobRequest__Output as _thaw_v1_SuspendJobRequest__Output } from './thaw/v1/SuspendJobRequest.ts';
import type { TrainerFault as _thaw_v1_TrainerFault, TrainerFault__Output as _thaw_v1_TrainerFault__Output } from './thaw/v1/TrainerFault.ts';
import type { TrainerNeeds as _thaw_v1_TrainerNeeds, TrainerNeeds__Output as _thaw_v1_TrainerNeeds__Output } from './thaw/v1/TrainerNeeds.ts';
import type { TrialStanding as _thaw_v1_TrialStanding, TrialStanding__Output as _thaw_v1_TrialStanding__Output } from './thaw/v1/TrialStanding.ts';
import type { WatchJobRequest as _thaw_v1_WatchJobRequest, WatchJobRequest__Output as _thaw_v1_WatchJobRequest__Output } from './thaw/v1/WatchJobRequest.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  thaw: {
    v1: {
      CancelJobRequest: MessageTypeDefinition<_thaw_v1_CancelJobRequest, _thaw_v1_CancelJobRequest__Output>
      EarlierJobStatus: MessageTypeDefinition<_thaw_v1_EarlierJobStatus, _thaw_v1_EarlierJobStatus__Output>
      GetJobRequest: MessageTypeDefinition<_thaw_v1_GetJobRequest, _thaw_v1_GetJobRequest__Output>
      IdleTrainers: MessageTypeDefinition<_thaw_v1_IdleTrainers, _thaw_v1_IdleTrainers__Output>
      JobOutlook: MessageTypeDefinition<_thaw_v1_JobOutlook, _thaw_v1_JobOutlook__Output>
      JobProgress: MessageTypeDefinition<_thaw_v1_JobProgress, _thaw_v1_JobProgress__Output>
      JobStatus: MessageTypeDefinition<_thaw_v1_JobStatus, _thaw_v1_JobStatus__Output>
      JobUpdate: MessageTypeDefinition<_thaw_v1_JobUpdate, _thaw_v1_JobUpdate__Output>
      Jobs: SubtypeConstructor<typeof grpc.Client, _thaw_v1_JobsClient> & { service: _thaw_v1_JobsDefinition }
      PreprocessingStatus: MessageTypeDefinition<_thaw_v1_PreprocessingStatus, _thaw_v1_PreprocessingStatus__Output>
      ReportExitRequest: MessageTypeDefinition<_thaw_v1_ReportExitRequest, _thaw_v1_ReportExitRequest__Output>
      ReportExitResponse: MessageTypeDefinition<_thaw_v1_ReportExitResponse, _thaw_v1_ReportExitResponse__Output>
      ResumeJobRequest: MessageTypeDefinition<_thaw_v1_ResumeJobRequest, _thaw_v1_ResumeJobRequest__Output>
      RunServing: MessageTypeDefinition<_thaw_v1_RunServing, _thaw_v1_RunServing__Output>
      ScaleAdvice: MessageTypeDefinition<_thaw_v1_ScaleAdvice, _thaw_v1_ScaleAdvice__Output>
      ScaleJobRequest: MessageTypeDefinition<_thaw_v1_ScaleJobRequest, _thaw_v1_ScaleJobRequest__Output>
      SlowExchange: MessageTypeDefinition<_thaw_v1_SlowExchange, _thaw_v1_SlowExchange__Output>
      SuspendJobRequest: MessageTypeDefinition<_thaw_v1_SuspendJobRequest, _thaw_v1_SuspendJobRequest__Output>
      TrainerFault: MessageTypeDefinition<_thaw_v1_TrainerFault, _thaw_v1_TrainerFault__Output>
      TrainerNeeds: MessageTypeDefinition<_thaw_v1_TrainerNeeds, _thaw_v1_TrainerNeeds__Output>
      TrialStanding: MessageTypeDefinition<_thaw_v1_TrialStanding, _thaw_v1_TrialStanding__Output>
      WatchJobRequest: MessageTypeDefinition<_thaw_v1_WatchJobRequest, _thaw_v1_WatchJobRequest__Output>
    }
  }
}

