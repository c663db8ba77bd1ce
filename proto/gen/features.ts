import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { FeatureAddress as _thaw_v1_FeatureAddress, FeatureAddress__Output as _thaw_v1_FeatureAddress__Output } from './thaw/v1/FeatureAddress.ts';
import type { FeatureLevel as _thaw_v1_FeatureLevel, FeatureLevel__Output as _thaw_v1_FeatureLevel__Output } from './thaw/v1/FeatureLevel.ts';
import type { FeatureRequest as _thaw_v1_FeatureRequest, FeatureRequest__Output as _thaw_v1_FeatureRequest__Output } from './thaw/v1/FeatureRequest.ts';
import type { FeaturesClient as _thaw_v1_FeaturesClient, FeaturesDefinition as _thaw_v1_FeaturesDefinition } from './thaw/v1/Features.ts';
import type { PackNames as _thaw_v1_PackNames, PackNames__Output as _thaw_v1_PackNames__Output } from './thaw/v1/PackNames.ts';
import type { PackPiece as _thaw_v1_PackPiece, PackPiece__Output as _thaw_v1_PackPiece__Output } from './thaw/v1/PackPiece.ts';
import type { PackRanges as _thaw_v1_PackRanges, PackRanges__Output as _thaw_v1_PackRanges__Output } from './thaw/v1/PackRanges.ts';
import type { ReadPacksRequest as _thaw_v1_ReadPacksRequest, ReadPacksRequest__Output as _thaw_v1_ReadPacksRequest__Output } from './thaw/v1/ReadPacksRequest.ts';
import type { ReserveReply as _thaw_v1_ReserveReply, ReserveReply__Output as _thaw_v1_ReserveReply__Output } from './thaw/v1/ReserveReply.ts';
import type { ReserveRequest as _thaw_v1_ReserveRequest, ReserveRequest__Output as _thaw_v1_ReserveRequest__Output } from './thaw/v1/ReserveRequest.ts';
import type { WritePackReply as _thaw_v1_WritePackReply, WritePackReply__Output as _thaw_v1_WritePackReply__Output } from './thaw/v1/WritePackReply.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  thaw: {
    v1: {
      FeatureAddress: MessageTypeDefinition<_thaw_v1_FeatureAddress, _thaw_v1_FeatureAddress__Output>
      FeatureLevel: MessageTypeDefinition<_thaw_v1_FeatureLevel, _thaw_v1_FeatureLevel__Output>
      FeatureRequest: MessageTypeDefinition<_thaw_v1_FeatureRequest, _thaw_v1_FeatureRequest__Output>
      Features: SubtypeConstructor<typeof grpc.Client, _thaw_v1_FeaturesClient> & { service: _thaw_v1_FeaturesDefinition }
      PackNames: MessageTypeDefinition<_thaw_v1_PackNames, _thaw_v1_PackNames__Output>
      PackPiece: MessageTypeDefinition<_thaw_v1_PackPiece, _thaw_v1_PackPiece__Output>
      PackRanges: MessageTypeDefinition<_thaw_v1_PackRanges, _thaw_v1_PackRanges__Output>
      ReadPacksRequest: MessageTypeDefinition<_thaw_v1_ReadPacksRequest, _thaw_v1_ReadPacksRequest__Output>
      ReserveReply: MessageTypeDefinition<_thaw_v1_ReserveReply, _thaw_v1_ReserveReply__Output>
      ReserveRequest: MessageTypeDefinition<_thaw_v1_ReserveRequest, _thaw_v1_ReserveRequest__Output>
      WritePackReply: MessageTypeDefinition<_thaw_v1_WritePackReply, _thaw_v1_WritePackReply__Output>
    }
  }
}

