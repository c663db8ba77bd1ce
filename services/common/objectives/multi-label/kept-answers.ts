// What is kept of a tested sample for the report: how probable its own labels were, and which others were the most
// probable. Thresholds are not known where a sample is evaluated, so that the report judges by them.

type About = Readonly<Record<string, number>>;

/** Most labels of each kind that are kept of a sample. */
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
  /** The labels that the sample has. */
  readonly truth: readonly number[];
  /** The labels that it was told to have. */
  readonly told: readonly number[];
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
    told: kept.filter(isTold).map(({ label }) => label),
  };
}
