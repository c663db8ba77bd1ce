// Encodes a retained test sample for the report: the probabilities of its true labels and of the top other labels.
// Thresholds are unknown during evaluation, so the report applies them later.

type SampleDetails = Readonly<Record<string, number>>;

/** Maximum number of true labels, and of other labels, retained per sample. */
const labelsMax = 20;

export function encodeRetainedPrediction(tags: readonly number[], probabilities: Float32Array): SampleDetails {
  const trueLabels = new Set(tags);
  const others = [...probabilities.keys()].filter((label) => !trueLabels.has(label));
  const probabilityOf = (label: number): number => probabilities[label] as number;
  others.sort((a, b) => probabilityOf(b) - probabilityOf(a));
  return Object.fromEntries([
    ...tags.slice(0, labelsMax).map((label) => [`own ${label}`, probabilityOf(label)]),
    ...others.slice(0, labelsMax).map((label) => [`other ${label}`, probabilityOf(label)]),
  ]);
}

export interface RetainedPrediction {
  /** The true labels. */
  readonly truth: readonly number[];
  /** The predicted labels. */
  readonly predicted: readonly number[];
}

export function decodeRetainedPrediction(about: SampleDetails, thresholds: readonly number[]): RetainedPrediction {
  const entries = Object.entries(about).map(([name, probability]) => {
    const [kind, label] = name.split(' ');
    return { isOwn: kind === 'own', label: Number(label), probability };
  });
  entries.sort((a, b) => a.label - b.label);
  const isPredicted = ({ label, probability }: (typeof entries)[number]): boolean =>
    probability >= (thresholds[label] ?? 1);
  return {
    truth: entries.filter(({ isOwn }) => isOwn).map(({ label }) => label),
    predicted: entries.filter(isPredicted).map(({ label }) => label),
  };
}
