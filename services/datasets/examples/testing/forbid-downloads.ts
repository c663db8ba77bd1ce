// Prevents tests of example datasets from downloading packages.

import type { DownloadListener } from '@thaw/fetching/download-listener.ts';

/** Throws before a download starts. The error message describes the download. */
export const forbidDownloads: DownloadListener = (what) => {
  throw new Error(what);
};
