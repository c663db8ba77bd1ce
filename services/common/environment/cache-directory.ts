// The cache folder, for files that can be regenerated or downloaded again: blobs, examples and installed components.

export { cacheDirectory } from '../../setup/locations.mjs';
