// The cache folder, for files that can be regenerated or downloaded again: blobs, examples and installed components.

export { makePrivate, protectCacheDirectory } from '../../setup/cache-folder.mjs';
export { cacheDirectory } from '../../setup/locations.mjs';
