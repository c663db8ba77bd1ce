// Groups predictions by how sure they are: in tenths of the predicted class' probability.

export const confidenceCells = 10;

export function confidenceCell(probability: number): number {
  return Math.min(confidenceCells - 1, Math.floor(probability * confidenceCells));
}
