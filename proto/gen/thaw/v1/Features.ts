// Original file: thaw/v1/features.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { FeatureAddress as _thaw_v1_FeatureAddress, FeatureAddress__Output as _thaw_v1_FeatureAddress__Output } from '../../thaw/v1/FeatureAddress.ts';
import type { FeatureFiles as _thaw_v1_FeatureFiles, FeatureFiles__Output as _thaw_v1_FeatureFiles__Output } from '../../thaw/v1/FeatureFiles.ts';
import type { FeatureLevel as _thaw_v1_FeatureLevel, FeatureLevel__Output as _thaw_v1_FeatureLevel__Output } from '../../thaw/v1/FeatureLevel.ts';
import type { FeatureRequest as _thaw_v1_FeatureRequest, FeatureRequest__Output as _thaw_v1_FeatureRequest__Output } from '../../thaw/v1/FeatureRequest.ts';

export interface FeaturesClient extends grpc.Client {
  List(argument: _thaw_v1_FeatureLevel, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_FeatureFiles__Output>;
  List(argument: _thaw_v1_FeatureLevel, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_FeatureFiles__Output>;
  list(argument: _thaw_v1_FeatureLevel, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_FeatureFiles__Output>;
  list(argument: _thaw_v1_FeatureLevel, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_FeatureFiles__Output>;
  
  Locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  Locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  Locate(argument: _thaw_v1_FeatureRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  Locate(argument: _thaw_v1_FeatureRequest, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  
}

export interface FeaturesHandlers extends grpc.UntypedServiceImplementation {
  List: grpc.handleServerStreamingCall<_thaw_v1_FeatureLevel__Output, _thaw_v1_FeatureFiles>;
  
  Locate: grpc.handleUnaryCall<_thaw_v1_FeatureRequest__Output, _thaw_v1_FeatureAddress>;
  
}

export interface FeaturesDefinition extends grpc.ServiceDefinition {
  List: MethodDefinition<_thaw_v1_FeatureLevel, _thaw_v1_FeatureFiles, _thaw_v1_FeatureLevel__Output, _thaw_v1_FeatureFiles__Output>
  Locate: MethodDefinition<_thaw_v1_FeatureRequest, _thaw_v1_FeatureAddress, _thaw_v1_FeatureRequest__Output, _thaw_v1_FeatureAddress__Output>
}
