// Recognizes the masks and drawings of release 0.6.0, which did not list them in a `.thaw-outputs` file.

/** The hidden file in a folder that has only drawings or masks. */
export const drawingsMarkName = '.thaw-drawings';

/** Matches the start of a mask by the resolution that sharp writes after a PNG header. */
export const unmarkedMask = /IHDR.{9,21}pHYs\0\0.{2}\0\0.{2}[^\0]/s;
