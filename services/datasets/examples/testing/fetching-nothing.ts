// Keeps a test of an example from fetching any package.

import type { Fetching } from '@thaw/fetching/fetching.ts';

/** Ends an example before it fetches anything, with what it was about to fetch as the message. */
export const fetchingNothing: Fetching = (what) => {
  throw new Error(what);
};
