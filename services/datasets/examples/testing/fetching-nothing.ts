// Prevents tests of example datasets from downloading packages.

import type { Fetching } from '@thaw/fetching/fetching.ts';

/** Throws before a download starts. The error message describes the download. */
export const fetchingNothing: Fetching = (what) => {
  throw new Error(what);
};
