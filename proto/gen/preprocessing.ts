import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { BadSamples as _thaw_v1_BadSamples, BadSamples__Output as _thaw_v1_BadSamples__Output } from './thaw/v1/BadSamples.ts';
import type { BestEpoch as _thaw_v1_BestEpoch, BestEpoch__Output as _thaw_v1_BestEpoch__Output } from './thaw/v1/BestEpoch.ts';
import type { BestStored as _thaw_v1_BestStored, BestStored__Output as _thaw_v1_BestStored__Output } from './thaw/v1/BestStored.ts';
import type { BlockNorms as _thaw_v1_BlockNorms, BlockNorms__Output as _thaw_v1_BlockNorms__Output } from './thaw/v1/BlockNorms.ts';
import type { CacheProblem as _thaw_v1_CacheProblem, CacheProblem__Output as _thaw_v1_CacheProblem__Output } from './thaw/v1/CacheProblem.ts';
import type { CheckpointTaken as _thaw_v1_CheckpointTaken, CheckpointTaken__Output as _thaw_v1_CheckpointTaken__Output } from './thaw/v1/CheckpointTaken.ts';
import type { ChunkAssignment as _thaw_v1_ChunkAssignment, ChunkAssignment__Output as _thaw_v1_ChunkAssignment__Output } from './thaw/v1/ChunkAssignment.ts';
import type { CompileChoice as _thaw_v1_CompileChoice, CompileChoice__Output as _thaw_v1_CompileChoice__Output } from './thaw/v1/CompileChoice.ts';
import type { Completion as _thaw_v1_Completion, Completion__Output as _thaw_v1_Completion__Output } from './thaw/v1/Completion.ts';
import type { CoordinatorMessage as _thaw_v1_CoordinatorMessage, CoordinatorMessage__Output as _thaw_v1_CoordinatorMessage__Output } from './thaw/v1/CoordinatorMessage.ts';
import type { Directive as _thaw_v1_Directive, Directive__Output as _thaw_v1_Directive__Output } from './thaw/v1/Directive.ts';
import type { DirectiveAck as _thaw_v1_DirectiveAck, DirectiveAck__Output as _thaw_v1_DirectiveAck__Output } from './thaw/v1/DirectiveAck.ts';
import type { Diverged as _thaw_v1_Diverged, Diverged__Output as _thaw_v1_Diverged__Output } from './thaw/v1/Diverged.ts';
import type { EngineClass as _thaw_v1_EngineClass, EngineClass__Output as _thaw_v1_EngineClass__Output } from './thaw/v1/EngineClass.ts';
import type { EpochSums as _thaw_v1_EpochSums, EpochSums__Output as _thaw_v1_EpochSums__Output } from './thaw/v1/EpochSums.ts';
import type { Evaluate as _thaw_v1_Evaluate, Evaluate__Output as _thaw_v1_Evaluate__Output } from './thaw/v1/Evaluate.ts';
import type { Evaluated as _thaw_v1_Evaluated, Evaluated__Output as _thaw_v1_Evaluated__Output } from './thaw/v1/Evaluated.ts';
import type { EvaluatedPart as _thaw_v1_EvaluatedPart, EvaluatedPart__Output as _thaw_v1_EvaluatedPart__Output } from './thaw/v1/EvaluatedPart.ts';
import type { Extract as _thaw_v1_Extract, Extract__Output as _thaw_v1_Extract__Output } from './thaw/v1/Extract.ts';
import type { Extracted as _thaw_v1_Extracted, Extracted__Output as _thaw_v1_Extracted__Output } from './thaw/v1/Extracted.ts';
import type { Failure as _thaw_v1_Failure, Failure__Output as _thaw_v1_Failure__Output } from './thaw/v1/Failure.ts';
import type { FeatureChoice as _thaw_v1_FeatureChoice, FeatureChoice__Output as _thaw_v1_FeatureChoice__Output } from './thaw/v1/FeatureChoice.ts';
import type { FeatureWork as _thaw_v1_FeatureWork, FeatureWork__Output as _thaw_v1_FeatureWork__Output } from './thaw/v1/FeatureWork.ts';
import type { Finish as _thaw_v1_Finish, Finish__Output as _thaw_v1_Finish__Output } from './thaw/v1/Finish.ts';
import type { Finished as _thaw_v1_Finished, Finished__Output as _thaw_v1_Finished__Output } from './thaw/v1/Finished.ts';
import type { GenerationInfo as _thaw_v1_GenerationInfo, GenerationInfo__Output as _thaw_v1_GenerationInfo__Output } from './thaw/v1/GenerationInfo.ts';
import type { Goodbye as _thaw_v1_Goodbye, Goodbye__Output as _thaw_v1_Goodbye__Output } from './thaw/v1/Goodbye.ts';
import type { Halt as _thaw_v1_Halt, Halt__Output as _thaw_v1_Halt__Output } from './thaw/v1/Halt.ts';
import type { HaltTraining as _thaw_v1_HaltTraining, HaltTraining__Output as _thaw_v1_HaltTraining__Output } from './thaw/v1/HaltTraining.ts';
import type { Halted as _thaw_v1_Halted, Halted__Output as _thaw_v1_Halted__Output } from './thaw/v1/Halted.ts';
import type { HeadCandidate as _thaw_v1_HeadCandidate, HeadCandidate__Output as _thaw_v1_HeadCandidate__Output } from './thaw/v1/HeadCandidate.ts';
import type { HeadScore as _thaw_v1_HeadScore, HeadScore__Output as _thaw_v1_HeadScore__Output } from './thaw/v1/HeadScore.ts';
import type { Heartbeat as _thaw_v1_Heartbeat, Heartbeat__Output as _thaw_v1_Heartbeat__Output } from './thaw/v1/Heartbeat.ts';
import type { Hello as _thaw_v1_Hello, Hello__Output as _thaw_v1_Hello__Output } from './thaw/v1/Hello.ts';
import type { Jackknife as _thaw_v1_Jackknife, Jackknife__Output as _thaw_v1_Jackknife__Output } from './thaw/v1/Jackknife.ts';
import type { KeptSample as _thaw_v1_KeptSample, KeptSample__Output as _thaw_v1_KeptSample__Output } from './thaw/v1/KeptSample.ts';
import type { KeptSamples as _thaw_v1_KeptSamples, KeptSamples__Output as _thaw_v1_KeptSamples__Output } from './thaw/v1/KeptSamples.ts';
import type { LabelScores as _thaw_v1_LabelScores, LabelScores__Output as _thaw_v1_LabelScores__Output } from './thaw/v1/LabelScores.ts';
import type { Leaving as _thaw_v1_Leaving, Leaving__Output as _thaw_v1_Leaving__Output } from './thaw/v1/Leaving.ts';
import type { MemberInfo as _thaw_v1_MemberInfo, MemberInfo__Output as _thaw_v1_MemberInfo__Output } from './thaw/v1/MemberInfo.ts';
import type { OpenPreprocessingRequest as _thaw_v1_OpenPreprocessingRequest, OpenPreprocessingRequest__Output as _thaw_v1_OpenPreprocessingRequest__Output } from './thaw/v1/OpenPreprocessingRequest.ts';
import type { PassWork as _thaw_v1_PassWork, PassWork__Output as _thaw_v1_PassWork__Output } from './thaw/v1/PassWork.ts';
import type { Prefetch as _thaw_v1_Prefetch, Prefetch__Output as _thaw_v1_Prefetch__Output } from './thaw/v1/Prefetch.ts';
import type { Prepare as _thaw_v1_Prepare, Prepare__Output as _thaw_v1_Prepare__Output } from './thaw/v1/Prepare.ts';
import type { Prepared as _thaw_v1_Prepared, Prepared__Output as _thaw_v1_Prepared__Output } from './thaw/v1/Prepared.ts';
import type { PreprocessingClient as _thaw_v1_PreprocessingClient, PreprocessingDefinition as _thaw_v1_PreprocessingDefinition } from './thaw/v1/Preprocessing.ts';
import type { PreprocessingJob as _thaw_v1_PreprocessingJob, PreprocessingJob__Output as _thaw_v1_PreprocessingJob__Output } from './thaw/v1/PreprocessingJob.ts';
import type { PreprocessingReport as _thaw_v1_PreprocessingReport, PreprocessingReport__Output as _thaw_v1_PreprocessingReport__Output } from './thaw/v1/PreprocessingReport.ts';
import type { PreprocessingWork as _thaw_v1_PreprocessingWork, PreprocessingWork__Output as _thaw_v1_PreprocessingWork__Output } from './thaw/v1/PreprocessingWork.ts';
import type { RankBlocks as _thaw_v1_RankBlocks, RankBlocks__Output as _thaw_v1_RankBlocks__Output } from './thaw/v1/RankBlocks.ts';
import type { Ranked as _thaw_v1_Ranked, Ranked__Output as _thaw_v1_Ranked__Output } from './thaw/v1/Ranked.ts';
import type { Ready as _thaw_v1_Ready, Ready__Output as _thaw_v1_Ready__Output } from './thaw/v1/Ready.ts';
import type { Refusal as _thaw_v1_Refusal, Refusal__Output as _thaw_v1_Refusal__Output } from './thaw/v1/Refusal.ts';
import type { Report as _thaw_v1_Report, Report__Output as _thaw_v1_Report__Output } from './thaw/v1/Report.ts';
import type { Restarts as _thaw_v1_Restarts, Restarts__Output as _thaw_v1_Restarts__Output } from './thaw/v1/Restarts.ts';
import type { SessionClient as _thaw_v1_SessionClient, SessionDefinition as _thaw_v1_SessionDefinition } from './thaw/v1/Session.ts';
import type { SkippedSamples as _thaw_v1_SkippedSamples, SkippedSamples__Output as _thaw_v1_SkippedSamples__Output } from './thaw/v1/SkippedSamples.ts';
import type { SparseCounts as _thaw_v1_SparseCounts, SparseCounts__Output as _thaw_v1_SparseCounts__Output } from './thaw/v1/SparseCounts.ts';
import type { StateReceived as _thaw_v1_StateReceived, StateReceived__Output as _thaw_v1_StateReceived__Output } from './thaw/v1/StateReceived.ts';
import type { StateTransfer as _thaw_v1_StateTransfer, StateTransfer__Output as _thaw_v1_StateTransfer__Output } from './thaw/v1/StateTransfer.ts';
import type { StepSeconds as _thaw_v1_StepSeconds, StepSeconds__Output as _thaw_v1_StepSeconds__Output } from './thaw/v1/StepSeconds.ts';
import type { StoreState as _thaw_v1_StoreState, StoreState__Output as _thaw_v1_StoreState__Output } from './thaw/v1/StoreState.ts';
import type { Stored as _thaw_v1_Stored, Stored__Output as _thaw_v1_Stored__Output } from './thaw/v1/Stored.ts';
import type { SyncPoint as _thaw_v1_SyncPoint, SyncPoint__Output as _thaw_v1_SyncPoint__Output } from './thaw/v1/SyncPoint.ts';
import type { TakeCheckpoint as _thaw_v1_TakeCheckpoint, TakeCheckpoint__Output as _thaw_v1_TakeCheckpoint__Output } from './thaw/v1/TakeCheckpoint.ts';
import type { Tokens as _thaw_v1_Tokens, Tokens__Output as _thaw_v1_Tokens__Output } from './thaw/v1/Tokens.ts';
import type { Train as _thaw_v1_Train, Train__Output as _thaw_v1_Train__Output } from './thaw/v1/Train.ts';
import type { Trained as _thaw_v1_Trained, Trained__Output as _thaw_v1_Trained__Output } from './thaw/v1/Trained.ts';
import type { TrainerMessage as _thaw_v1_TrainerMessage, TrainerMessage__Output as _thaw_v1_TrainerMessage__Output } from './thaw/v1/TrainerMessage.ts';
import type { TrainerUsage as _thaw_v1_TrainerUsage, TrainerUsage__Output as _thaw_v1_TrainerUsage__Output } from './thaw/v1/TrainerUsage.ts';
import type { Wait as _thaw_v1_Wait, Wait__Output as _thaw_v1_Wait__Output } from './thaw/v1/Wait.ts';
import type { Welcome as _thaw_v1_Welcome, Welcome__Output as _thaw_v1_Welcome__Output } from './thaw/v1/Welcome.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  thaw: {
    v1: {
      BadSamples: MessageTypeDefinition<_thaw_v1_BadSamples, _thaw_v1_BadSamples__Output>
      BestEpoch: MessageTypeDefinition<_thaw_v1_BestEpoch, _thaw_v1_BestEpoch__Output>
      BestStored: MessageTypeDefinition<_thaw_v1_BestStored, _thaw_v1_BestStored__Output>
      BlockNorms: MessageTypeDefinition<_thaw_v1_BlockNorms, _thaw_v1_BlockNorms__Output>
      CacheProblem: MessageTypeDefinition<_thaw_v1_CacheProblem, _thaw_v1_CacheProblem__Output>
      CheckpointTaken: MessageTypeDefinition<_thaw_v1_CheckpointTaken, _thaw_v1_CheckpointTaken__Output>
      ChunkAssignment: MessageTypeDefinition<_thaw_v1_ChunkAssignment, _thaw_v1_ChunkAssignment__Output>
      CompileChoice: MessageTypeDefinition<_thaw_v1_CompileChoice, _thaw_v1_CompileChoice__Output>
      Completion: MessageTypeDefinition<_thaw_v1_Completion, _thaw_v1_Completion__Output>
      CoordinatorMessage: MessageTypeDefinition<_thaw_v1_CoordinatorMessage, _thaw_v1_CoordinatorMessage__Output>
      Directive: MessageTypeDefinition<_thaw_v1_Directive, _thaw_v1_Directive__Output>
      DirectiveAck: MessageTypeDefinition<_thaw_v1_DirectiveAck, _thaw_v1_DirectiveAck__Output>
      Diverged: MessageTypeDefinition<_thaw_v1_Diverged, _thaw_v1_Diverged__Output>
      EngineClass: MessageTypeDefinition<_thaw_v1_EngineClass, _thaw_v1_EngineClass__Output>
      EpochSums: MessageTypeDefinition<_thaw_v1_EpochSums, _thaw_v1_EpochSums__Output>
      Evaluate: MessageTypeDefinition<_thaw_v1_Evaluate, _thaw_v1_Evaluate__Output>
      Evaluated: MessageTypeDefinition<_thaw_v1_Evaluated, _thaw_v1_Evaluated__Output>
      EvaluatedPart: MessageTypeDefinition<_thaw_v1_EvaluatedPart, _thaw_v1_EvaluatedPart__Output>
      Extract: MessageTypeDefinition<_thaw_v1_Extract, _thaw_v1_Extract__Output>
      Extracted: MessageTypeDefinition<_thaw_v1_Extracted, _thaw_v1_Extracted__Output>
      Failure: MessageTypeDefinition<_thaw_v1_Failure, _thaw_v1_Failure__Output>
      FeatureChoice: MessageTypeDefinition<_thaw_v1_FeatureChoice, _thaw_v1_FeatureChoice__Output>
      FeatureWork: MessageTypeDefinition<_thaw_v1_FeatureWork, _thaw_v1_FeatureWork__Output>
      Finish: MessageTypeDefinition<_thaw_v1_Finish, _thaw_v1_Finish__Output>
      Finished: MessageTypeDefinition<_thaw_v1_Finished, _thaw_v1_Finished__Output>
      GenerationInfo: MessageTypeDefinition<_thaw_v1_GenerationInfo, _thaw_v1_GenerationInfo__Output>
      Goodbye: MessageTypeDefinition<_thaw_v1_Goodbye, _thaw_v1_Goodbye__Output>
      Halt: MessageTypeDefinition<_thaw_v1_Halt, _thaw_v1_Halt__Output>
      HaltTraining: MessageTypeDefinition<_thaw_v1_HaltTraining, _thaw_v1_HaltTraining__Output>
      Halted: MessageTypeDefinition<_thaw_v1_Halted, _thaw_v1_Halted__Output>
      HeadCandidate: MessageTypeDefinition<_thaw_v1_HeadCandidate, _thaw_v1_HeadCandidate__Output>
      HeadScore: MessageTypeDefinition<_thaw_v1_HeadScore, _thaw_v1_HeadScore__Output>
      Heartbeat: MessageTypeDefinition<_thaw_v1_Heartbeat, _thaw_v1_Heartbeat__Output>
      Hello: MessageTypeDefinition<_thaw_v1_Hello, _thaw_v1_Hello__Output>
      Jackknife: MessageTypeDefinition<_thaw_v1_Jackknife, _thaw_v1_Jackknife__Output>
      KeptSample: MessageTypeDefinition<_thaw_v1_KeptSample, _thaw_v1_KeptSample__Output>
      KeptSamples: MessageTypeDefinition<_thaw_v1_KeptSamples, _thaw_v1_KeptSamples__Output>
      LabelScores: MessageTypeDefinition<_thaw_v1_LabelScores, _thaw_v1_LabelScores__Output>
      Leaving: MessageTypeDefinition<_thaw_v1_Leaving, _thaw_v1_Leaving__Output>
      MemberInfo: MessageTypeDefinition<_thaw_v1_MemberInfo, _thaw_v1_MemberInfo__Output>
      OpenPreprocessingRequest: MessageTypeDefinition<_thaw_v1_OpenPreprocessingRequest, _thaw_v1_OpenPreprocessingRequest__Output>
      PassWork: MessageTypeDefinition<_thaw_v1_PassWork, _thaw_v1_PassWork__Output>
      Prefetch: MessageTypeDefinition<_thaw_v1_Prefetch, _thaw_v1_Prefetch__Output>
      Prepare: MessageTypeDefinition<_thaw_v1_Prepare, _thaw_v1_Prepare__Output>
      Prepared: MessageTypeDefinition<_thaw_v1_Prepared, _thaw_v1_Prepared__Output>
      Preprocessing: SubtypeConstructor<typeof grpc.Client, _thaw_v1_PreprocessingClient> & { service: _thaw_v1_PreprocessingDefinition }
      PreprocessingJob: MessageTypeDefinition<_thaw_v1_PreprocessingJob, _thaw_v1_PreprocessingJob__Output>
      PreprocessingReport: MessageTypeDefinition<_thaw_v1_PreprocessingReport, _thaw_v1_PreprocessingReport__Output>
      PreprocessingWork: MessageTypeDefinition<_thaw_v1_PreprocessingWork, _thaw_v1_PreprocessingWork__Output>
      RankBlocks: MessageTypeDefinition<_thaw_v1_RankBlocks, _thaw_v1_RankBlocks__Output>
      Ranked: MessageTypeDefinition<_thaw_v1_Ranked, _thaw_v1_Ranked__Output>
      Ready: MessageTypeDefinition<_thaw_v1_Ready, _thaw_v1_Ready__Output>
      Refusal: MessageTypeDefinition<_thaw_v1_Refusal, _thaw_v1_Refusal__Output>
      Report: MessageTypeDefinition<_thaw_v1_Report, _thaw_v1_Report__Output>
      Restarts: MessageTypeDefinition<_thaw_v1_Restarts, _thaw_v1_Restarts__Output>
      Session: SubtypeConstructor<typeof grpc.Client, _thaw_v1_SessionClient> & { service: _thaw_v1_SessionDefinition }
      SkippedSamples: MessageTypeDefinition<_thaw_v1_SkippedSamples, _thaw_v1_SkippedSamples__Output>
      SparseCounts: MessageTypeDefinition<_thaw_v1_SparseCounts, _thaw_v1_SparseCounts__Output>
      StateReceived: MessageTypeDefinition<_thaw_v1_StateReceived, _thaw_v1_StateReceived__Output>
      StateTransfer: MessageTypeDefinition<_thaw_v1_StateTransfer, _thaw_v1_StateTransfer__Output>
      StepSeconds: MessageTypeDefinition<_thaw_v1_StepSeconds, _thaw_v1_StepSeconds__Output>
      StoreState: MessageTypeDefinition<_thaw_v1_StoreState, _thaw_v1_StoreState__Output>
      Stored: MessageTypeDefinition<_thaw_v1_Stored, _thaw_v1_Stored__Output>
      SyncPoint: MessageTypeDefinition<_thaw_v1_SyncPoint, _thaw_v1_SyncPoint__Output>
      TakeCheckpoint: MessageTypeDefinition<_thaw_v1_TakeCheckpoint, _thaw_v1_TakeCheckpoint__Output>
      Tokens: MessageTypeDefinition<_thaw_v1_Tokens, _thaw_v1_Tokens__Output>
      Train: MessageTypeDefinition<_thaw_v1_Train, _thaw_v1_Train__Output>
      Trained: MessageTypeDefinition<_thaw_v1_Trained, _thaw_v1_Trained__Output>
      TrainerMessage: MessageTypeDefinition<_thaw_v1_TrainerMessage, _thaw_v1_TrainerMessage__Output>
      TrainerUsage: MessageTypeDefinition<_thaw_v1_TrainerUsage, _thaw_v1_TrainerUsage__Output>
      Wait: MessageTypeDefinition<_thaw_v1_Wait, _thaw_v1_Wait__Output>
      Welcome: MessageTypeDefinition<_thaw_v1_Welcome, _thaw_v1_Welcome__Output>
    }
  }
}

