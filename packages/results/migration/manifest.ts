// Converts a manifest of version 1, which was JSON with an array for each column. The first builds of 0.1.0 stored it.

import type { DataManifest } from '@thaw/common/data/manifest.ts';

/** The first bytes of such a blob. */
export const jsonManifestPrefix = '{"version":1,"classes":';

export function migrateManifest(bytes: Uint8Array): DataManifest {
  const { classes, sets, digest } = JSON.parse(new TextDecoder().decode(bytes)) as DataManifest;
  return { classes, sets, digest };
}
