// Limits on the size of pictures, whatever their format.

/** Most pixels of a picture; a larger one is refused before memory is taken. */
export const pixelsMax = 100_000_000;
