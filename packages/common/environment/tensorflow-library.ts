// Locates the TensorFlow library without loading it, so that the coordinator can resolve `engine: auto`.

import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { engineUnavailableReason } from '../../setup/engine.mjs';
import { fetchedLibrary } from '../../setup/locations.mjs';
import { installedImage } from './installed-image.ts';

const inImage = new URL('../../../engine/tensorflow/libtensorflow_cc.so.2', import.meta.url);

/** Path of the TensorFlow library, bundled in a container image or downloaded by setup; null if there is none. */
export function tensorflowLibrary(): string | null {
  const file = fileURLToPath(inImage);
  return existsSync(file) ? file : fetchedLibrary(process.env);
}

/** Whether TensorFlow is installed or, outside container images, can be downloaded on demand. */
export function isTensorflowAvailable(): boolean {
  return tensorflowLibrary() !== null || (installedImage() === null && engineUnavailableReason(process.env) === null);
}

/** Whether trainers have TensorFlow. The coordinator's image has no engine, but records those of the trainer image. */
export function trainersHaveTensorflow(): boolean {
  return installedImage()?.trainerEngines.includes('tensorflow') ?? isTensorflowAvailable();
}
