// Versions besides the engine's that affect exact results: Node's (V8 implements Math.cos, Math.log and Math.exp) and
// the image decoder's.

import sharp from 'sharp';

/** Formats the versions: `node 20.19.0, sharp 0.34.1, libvips 8.16.1`. */
export function runtimeVersions(): string {
  return `node ${process.versions.node}, sharp ${sharp.versions.sharp}, libvips ${sharp.versions.vips}`;
}
