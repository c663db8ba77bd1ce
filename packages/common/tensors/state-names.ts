// Tensor names in a checkpoint. Trained tensors use their own names, and their optimizer state and moving averages add
// a prefix. Trainers write checkpoints, and the coordinator extracts the final weights from one.

/** Prefix of the optimizer's slots, `slot/SLOT/NAME`. */
export const slotPrefix = 'slot/';

/** Prefix of the moving averages, `average/NAME`. */
export const averagePrefix = 'average/';
