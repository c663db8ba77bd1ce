// Groups predictions into ten equal-width bins by the predicted class's probability.

export const confidenceCells = 10;

export function confidenceCell(probability: number): number {
  return Math.min(confidenceCells - 1, Math.floor(probability * confidenceCells));
}
