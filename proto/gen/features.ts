import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { FeatureAddress as _thaw_v1_FeatureAddress, FeatureAddress__Output as _thaw_v1_FeatureAddress__Output } from './thaw/v1/FeatureAddress.ts';
import type { FeatureFile as _thaw_v1_FeatureFile, FeatureFile__Output as _thaw_v1_FeatureFile__Output } from './thaw/v1/FeatureFile.ts';
import type { FeatureFiles as _thaw_v1_FeatureFiles, FeatureFiles__Output as _thaw_v1_FeatureFiles__Output } from './thaw/v1/FeatureFiles.ts';
import type { FeatureLevel as _thaw_v1_FeatureLevel, FeatureLevel__Output as _thaw_v1_FeatureLevel__Output } from './thaw/v1/FeatureLevel.ts';
import type { FeatureRequest as _thaw_v1_FeatureRequest, FeatureRequest__Output as _thaw_v1_FeatureRequest__Output } from './thaw/v1/FeatureRequest.ts';
import type { FeaturesClient as _thaw_v1_FeaturesClient, FeaturesDefinition as _thaw_v1_FeaturesDefinition } from './thaw/v1/Features.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  thaw: {
    v1: {
      FeatureAddress: MessageTypeDefinition<_thaw_v1_FeatureAddress, _thaw_v1_FeatureAddress__Output>
      FeatureFile: MessageTypeDefinition<_thaw_v1_FeatureFile, _thaw_v1_FeatureFile__Output>
      FeatureFiles: MessageTypeDefinition<_thaw_v1_FeatureFiles, _thaw_v1_FeatureFiles__Output>
      FeatureLevel: MessageTypeDefinition<_thaw_v1_FeatureLevel, _thaw_v1_FeatureLevel__Output>
      FeatureRequest: MessageTypeDefinition<_thaw_v1_FeatureRequest, _thaw_v1_FeatureRequest__Output>
      Features: SubtypeConstructor<typeof grpc.Client, _thaw_v1_FeaturesClient> & { service: _thaw_v1_FeaturesDefinition }
    }
  }
}

