// A tfjs layers-model as it was read: its topology, the list of its weights, and their bytes.

import type { StoredWeight } from './weights-manifest.ts';

export interface RawLayersModel {
  readonly topology: unknown;
  readonly weightSpecs: readonly StoredWeight[];
  readonly weightBytes: Uint8Array;
  /** What error messages call the file of the weights. */
  readonly weightsName: string;
  readonly origin: string;
  readonly preprocessing?: object;
  /** Name of the layer that its head was put on, if the source says so. */
  readonly cut?: string;
  /** Names of its classes, if the source says so. */
  readonly labels?: readonly string[];
}
