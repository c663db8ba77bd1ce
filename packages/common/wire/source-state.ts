/** The sentinel that a directive uses instead of a state digest for the pretrained weights, before any training. */
export const sourceState = 'source';
