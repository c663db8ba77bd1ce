// Groups predictions into ten equal-width bins by the predicted class's probability.

export const confidenceBins = 10;

export function confidenceBin(probability: number): number {
  return Math.min(confidenceBins - 1, Math.floor(probability * confidenceBins));
}
