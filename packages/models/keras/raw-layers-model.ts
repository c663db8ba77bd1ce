// A tfjs layers-model as it was read: its topology, the list of its weights, and their bytes.

import type { ThawMetadata } from '../sources/thaw-metadata.ts';
import type { StoredWeight } from './weights-manifest.ts';

export interface RawLayersModel extends ThawMetadata {
  readonly topology: unknown;
  readonly weightSpecs: readonly StoredWeight[];
  readonly weightBytes: Uint8Array;
  /** Name of the weights file in error messages. */
  readonly weightsName: string;
  readonly origin: string;
}
