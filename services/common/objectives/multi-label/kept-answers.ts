// Encodes a retained test sample for the report: the probabilities of its true labels and of the top other labels.
// Thresholds are unknown during evaluation, so the report applies them later.

type About = Readonly<Record<string, number>>;

/** Maximum number of true labels, and of other labels, retained per sample. */
const labelsMax = 20;

export function aboutAnswer(tags: readonly number[], probabilities: Float32Array): About {
  const own = new Set(tags);
  const others = [...probabilities.keys()].filter((label) => !own.has(label));
  const probabilityOf = (label: number): number => probabilities[label] as number;
  others.sort((a, b) => probabilityOf(b) - probabilityOf(a));
  return Object.fromEntries([
    ...tags.slice(0, labelsMax).map((label) => [`own ${label}`, probabilityOf(label)]),
    ...others.slice(0, labelsMax).map((label) => [`other ${label}`, probabilityOf(label)]),
  ]);
}

export interface KeptAnswer {
  /** The true labels. */
  readonly truth: readonly number[];
  /** The predicted labels. */
  readonly predicted: readonly number[];
}

export function answerAbout(about: About, thresholds: readonly number[]): KeptAnswer {
  const kept = Object.entries(about).map(([name, probability]) => {
    const [kind, label] = name.split(' ');
    return { isOwn: kind === 'own', label: Number(label), probability };
  });
  kept.sort((a, b) => a.label - b.label);
  const isTold = ({ label, probability }: (typeof kept)[number]): boolean => probability >= (thresholds[label] ?? 1);
  return {
    truth: kept.filter(({ isOwn }) => isOwn).map(({ label }) => label),
    predicted: kept.filter(isTold).map(({ label }) => label),
  };
}
