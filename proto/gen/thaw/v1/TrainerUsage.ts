// Original file: thaw/v1/session.proto

import type { Long } from '@grpc/proto-loader';

export interface TrainerUsage {
  'revision'?: (number | string | Long);
  'resourceSeconds'?: ({[key: string]: number | string});
  'rows'?: (number | string);
  'unreportedRows'?: (number | string);
  'chunkRows'?: (number | string);
  'computedRows'?: (number | string);
  'gpuBusySeconds'?: (number | string);
  '_gpuBusySeconds'?: "gpuBusySeconds";
}

export interface TrainerUsage__Output {
  'revision': (number);
  'resourceSeconds': ({[key: string]: number});
  'rows': (number);
  'unreportedRows': (number);
  'chunkRows': (number);
  'computedRows': (number);
  'gpuBusySeconds'?: (number);
  '_gpuBusySeconds'?: "gpuBusySeconds";
}
