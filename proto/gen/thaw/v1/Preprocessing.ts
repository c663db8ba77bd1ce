// Original file: thaw/v1/preprocessing.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { OpenPreprocessingRequest as _thaw_v1_OpenPreprocessingRequest, OpenPreprocessingRequest__Output as _thaw_v1_OpenPreprocessingRequest__Output } from '../../thaw/v1/OpenPreprocessingRequest.ts';
import type { PreprocessingJob as _thaw_v1_PreprocessingJob, PreprocessingJob__Output as _thaw_v1_PreprocessingJob__Output } from '../../thaw/v1/PreprocessingJob.ts';
import type { PreprocessingReport as _thaw_v1_PreprocessingReport, PreprocessingReport__Output as _thaw_v1_PreprocessingReport__Output } from '../../thaw/v1/PreprocessingReport.ts';
import type { PreprocessingWork as _thaw_v1_PreprocessingWork, PreprocessingWork__Output as _thaw_v1_PreprocessingWork__Output } from '../../thaw/v1/PreprocessingWork.ts';

export interface PreprocessingClient extends grpc.Client {
  Open(argument: _thaw_v1_OpenPreprocessingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  Open(argument: _thaw_v1_OpenPreprocessingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  Open(argument: _thaw_v1_OpenPreprocessingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  Open(argument: _thaw_v1_OpenPreprocessingRequest, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  open(argument: _thaw_v1_OpenPreprocessingRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  open(argument: _thaw_v1_OpenPreprocessingRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  open(argument: _thaw_v1_OpenPreprocessingRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  open(argument: _thaw_v1_OpenPreprocessingRequest, callback: grpc.requestCallback<_thaw_v1_PreprocessingJob__Output>): grpc.ClientUnaryCall;
  
  Report(argument: _thaw_v1_PreprocessingReport, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  Report(argument: _thaw_v1_PreprocessingReport, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  Report(argument: _thaw_v1_PreprocessingReport, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  Report(argument: _thaw_v1_PreprocessingReport, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  report(argument: _thaw_v1_PreprocessingReport, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  report(argument: _thaw_v1_PreprocessingReport, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  report(argument: _thaw_v1_PreprocessingReport, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  report(argument: _thaw_v1_PreprocessingReport, callback: grpc.requestCallback<_thaw_v1_PreprocessingWork__Output>): grpc.ClientUnaryCall;
  
}

export interface PreprocessingHandlers extends grpc.UntypedServiceImplementation {
  Open: grpc.handleUnaryCall<_thaw_v1_OpenPreprocessingRequest__Output, _thaw_v1_PreprocessingJob>;
  
  Report: grpc.handleUnaryCall<_thaw_v1_PreprocessingReport__Output, _thaw_v1_PreprocessingWork>;
  
}

export interface PreprocessingDefinition extends grpc.ServiceDefinition {
  Open: MethodDefinition<_thaw_v1_OpenPreprocessingRequest, _thaw_v1_PreprocessingJob, _thaw_v1_OpenPreprocessingRequest__Output, _thaw_v1_PreprocessingJob__Output>
  Report: MethodDefinition<_thaw_v1_PreprocessingReport, _thaw_v1_PreprocessingWork, _thaw_v1_PreprocessingReport__Output, _thaw_v1_PreprocessingWork__Output>
}
