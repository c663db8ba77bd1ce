// Tracks whether loading is held up by downloads. Blocks are consumed in the order of their requests, so only the oldest
// open request matters: later ones may wait for room in the download budget just because decoding is slow.

import type { FileLease } from './download-scheduler.ts';

interface OpenRequest {
  /** Leases that are not released, and those of them whose files have not arrived. */
  readonly unreleased: Set<FileLease>;
  readonly missing: Set<FileLease>;
}

/** Returns a function that registers the leases of one request, and returns the leases to use in their place. */
export function requestWatch(
  onChange: (isDownloading: boolean) => void,
): (leases: readonly FileLease[]) => FileLease[] {
  const open = new Set<OpenRequest>();
  let wasDownloading = false;
  const update = (): void => {
    const [oldest] = open;
    const isDownloading = oldest !== undefined && oldest.missing.size > 0;
    if (isDownloading !== wasDownloading) onChange(isDownloading);
    wasDownloading = isDownloading;
  };
  return (leases) => {
    const request = { unreleased: new Set(leases), missing: new Set(leases) };
    if (leases.length > 0) open.add(request);
    update();
    return leases.map((lease) => {
      const arrived = (): void => {
        request.missing.delete(lease);
        update();
      };
      lease.path.then(arrived, arrived);
      return {
        path: lease.path,
        release() {
          request.unreleased.delete(lease);
          if (request.unreleased.size === 0) open.delete(request);
          arrived();
          lease.release();
        },
      };
    });
  };
}
