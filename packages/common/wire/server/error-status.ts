// Maps a blob error to a gRPC status.

import { type sendUnaryData, status } from '@grpc/grpc-js';
import type { ErrorCode } from '../../errors/catalogue.ts';
import { toThawError } from '../../errors/thaw-error.ts';

const statusOfCode: Partial<Record<ErrorCode, status>> = {
  BlobNotFound: status.NOT_FOUND,
  BlobCorrupt: status.DATA_LOSS,
  StorageFailed: status.RESOURCE_EXHAUSTED,
};

export interface ErrorStatus {
  readonly name: string;
  readonly message: string;
  readonly code: status;
  readonly details: string;
}

export function errorStatus(thrown: unknown): ErrorStatus {
  const { name, code, message } = toThawError(thrown);
  return { name, message, code: statusOfCode[code] ?? status.INTERNAL, details: message };
}

export function unaryHandler<Call, Reply>(
  handle: (call: Call) => Promise<Reply>,
): (call: Call, reply: sendUnaryData<Reply>) => void {
  return (call, reply) => {
    handle(call).then(
      (value) => reply(null, value),
      (thrown: unknown) => reply(errorStatus(thrown)),
    );
  };
}
