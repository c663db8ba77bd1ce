// A tfjs layers-model as it was read: its topology, the list of its weights, and their bytes.

import type { StoredWeight } from './weights-manifest.ts';

export interface RawLayersModel {
  readonly topology: unknown;
  readonly weightSpecs: readonly StoredWeight[];
  readonly weightBytes: Uint8Array;
  /** Name of the weights file in error messages. */
  readonly weightsName: string;
  readonly origin: string;
  readonly preprocessing?: object;
  /** Name of the layer that the head was attached to, if recorded. */
  readonly cut?: string;
  /** Class names, if recorded. */
  readonly labels?: readonly string[];
}
