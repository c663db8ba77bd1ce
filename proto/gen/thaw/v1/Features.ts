// Original file: thaw/v1/features.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { FeatureAddress as _thaw_v1_FeatureAddress, FeatureAddress__Output as _thaw_v1_FeatureAddress__Output } from '../../thaw/v1/FeatureAddress.ts';
import type { FeatureLevel as _thaw_v1_FeatureLevel, FeatureLevel__Output as _thaw_v1_FeatureLevel__Output } from '../../thaw/v1/FeatureLevel.ts';
import type { FeatureRequest as _thaw_v1_FeatureRequest, FeatureRequest__Output as _thaw_v1_FeatureRequest__Output } from '../../thaw/v1/FeatureRequest.ts';
import type { PackNames as _thaw_v1_PackNames, PackNames__Output as _thaw_v1_PackNames__Output } from '../../thaw/v1/PackNames.ts';
import type { PackPiece as _thaw_v1_PackPiece, PackPiece__Output as _thaw_v1_PackPiece__Output } from '../../thaw/v1/PackPiece.ts';
import type { PackRanges as _thaw_v1_PackRanges, PackRanges__Output as _thaw_v1_PackRanges__Output } from '../../thaw/v1/PackRanges.ts';
import type { ReadPacksRequest as _thaw_v1_ReadPacksRequest, ReadPacksRequest__Output as _thaw_v1_ReadPacksRequest__Output } from '../../thaw/v1/ReadPacksRequest.ts';
import type { ReserveReply as _thaw_v1_ReserveReply, ReserveReply__Output as _thaw_v1_ReserveReply__Output } from '../../thaw/v1/ReserveReply.ts';
import type { ReserveRequest as _thaw_v1_ReserveRequest, ReserveRequest__Output as _thaw_v1_ReserveRequest__Output } from '../../thaw/v1/ReserveRequest.ts';
import type { WritePackReply as _thaw_v1_WritePackReply, WritePackReply__Output as _thaw_v1_WritePackReply__Output } from '../../thaw/v1/WritePackReply.ts';

export interface FeaturesClient extends grpc.Client {
  List(argument: _thaw_v1_FeatureLevel, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  List(argument: _thaw_v1_FeatureLevel, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  List(argument: _thaw_v1_FeatureLevel, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  List(argument: _thaw_v1_FeatureLevel, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  list(argument: _thaw_v1_FeatureLevel, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  list(argument: _thaw_v1_FeatureLevel, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  list(argument: _thaw_v1_FeatureLevel, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  list(argument: _thaw_v1_FeatureLevel, callback: grpc.requestCallback<_thaw_v1_PackNames__Output>): grpc.ClientUnaryCall;
  
  Locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  Locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  Locate(argument: _thaw_v1_FeatureRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  Locate(argument: _thaw_v1_FeatureRequest, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  locate(argument: _thaw_v1_FeatureRequest, callback: grpc.requestCallback<_thaw_v1_FeatureAddress__Output>): grpc.ClientUnaryCall;
  
  Read(argument: _thaw_v1_ReadPacksRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_PackRanges__Output>;
  Read(argument: _thaw_v1_ReadPacksRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_PackRanges__Output>;
  read(argument: _thaw_v1_ReadPacksRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_PackRanges__Output>;
  read(argument: _thaw_v1_ReadPacksRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_thaw_v1_PackRanges__Output>;
  
  Reserve(argument: _thaw_v1_ReserveRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  Reserve(argument: _thaw_v1_ReserveRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  Reserve(argument: _thaw_v1_ReserveRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  Reserve(argument: _thaw_v1_ReserveRequest, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  reserve(argument: _thaw_v1_ReserveRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  reserve(argument: _thaw_v1_ReserveRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  reserve(argument: _thaw_v1_ReserveRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  reserve(argument: _thaw_v1_ReserveRequest, callback: grpc.requestCallback<_thaw_v1_ReserveReply__Output>): grpc.ClientUnaryCall;
  
  Write(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  Write(metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  Write(options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  Write(callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  write(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  write(metadata: grpc.Metadata, callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  write(options: grpc.CallOptions, callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  write(callback: grpc.requestCallback<_thaw_v1_WritePackReply__Output>): grpc.ClientWritableStream<_thaw_v1_PackPiece>;
  
}

export interface FeaturesHandlers extends grpc.UntypedServiceImplementation {
  List: grpc.handleUnaryCall<_thaw_v1_FeatureLevel__Output, _thaw_v1_PackNames>;
  
  Locate: grpc.handleUnaryCall<_thaw_v1_FeatureRequest__Output, _thaw_v1_FeatureAddress>;
  
  Read: grpc.handleServerStreamingCall<_thaw_v1_ReadPacksRequest__Output, _thaw_v1_PackRanges>;
  
  Reserve: grpc.handleUnaryCall<_thaw_v1_ReserveRequest__Output, _thaw_v1_ReserveReply>;
  
  Write: grpc.handleClientStreamingCall<_thaw_v1_PackPiece__Output, _thaw_v1_WritePackReply>;
  
}

export interface FeaturesDefinition extends grpc.ServiceDefinition {
  List: MethodDefinition<_thaw_v1_FeatureLevel, _thaw_v1_PackNames, _thaw_v1_FeatureLevel__Output, _thaw_v1_PackNames__Output>
  Locate: MethodDefinition<_thaw_v1_FeatureRequest, _thaw_v1_FeatureAddress, _thaw_v1_FeatureRequest__Output, _thaw_v1_FeatureAddress__Output>
  Read: MethodDefinition<_thaw_v1_ReadPacksRequest, _thaw_v1_PackRanges, _thaw_v1_ReadPacksRequest__Output, _thaw_v1_PackRanges__Output>
  Reserve: MethodDefinition<_thaw_v1_ReserveRequest, _thaw_v1_ReserveReply, _thaw_v1_ReserveRequest__Output, _thaw_v1_ReserveReply__Output>
  Write: MethodDefinition<_thaw_v1_PackPiece, _thaw_v1_WritePackReply, _thaw_v1_PackPiece__Output, _thaw_v1_WritePackReply__Output>
}
