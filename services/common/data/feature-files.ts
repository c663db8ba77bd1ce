// Folder and file names of the feature cache, in a local folder or a bucket.

/** Folder of cached features. Increment the version when the layout changes. */
export const featureFolder = 'features/v1';
/** Extension of the files that contain cached features. */
export const packEnding = '.pack';
