// Round-trips control messages through the real protobuf definitions, so that serialization has the same effects as in
// production.

import type { CoordinatorMessage, CoordinatorMessage__Output } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { TrainerMessage, TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { thawProto } from '@thaw/proto/load.ts';

const { Open } = thawProto().Session.service;

export function toCoordinator(message: TrainerMessage): TrainerMessage__Output {
  return Open.requestDeserialize(Open.requestSerialize(message));
}

export function toTrainer(message: CoordinatorMessage): CoordinatorMessage__Output {
  return Open.responseDeserialize(Open.responseSerialize(message));
}
