// The default number of epochs for a chat job. Packing can turn hundreds of short conversations into a few sequences,
// so the default for text would give too few steps to learn the response format.

/** Steps after which a model has usually learned the dataset's response format. */
const targetSteps = 100;
const epochsMin = 3;
export const chatEpochsMax = 10;

/** Maximum epochs of a stage, subject to early stopping, from the packed sequences in total and per step. */
export function chatEpochs(sequences: number, sequencesPerStep: number): number {
  return Math.min(Math.max(Math.ceil((targetSteps * sequencesPerStep) / sequences), epochsMin), chatEpochsMax);
}
