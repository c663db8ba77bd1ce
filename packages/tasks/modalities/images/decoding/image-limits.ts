// Image size limits for all formats.

/** Maximum pixels per image. A larger image is rejected before memory is allocated. */
export const pixelsMax = 100_000_000;
