// Options shared by all benchmarks, each of which has its own defaults, and the selection of cases by these options.

export interface BenchmarkOptions {
  /** Number of training images. */
  readonly images?: number | undefined;
  /** Image sizes (height and width). */
  readonly sizes?: readonly number[] | undefined;
  readonly networks?: readonly string[] | undefined;
  readonly datasets?: readonly string[] | undefined;
  readonly methods?: readonly string[] | undefined;
  /** Epochs of the first stage; later stages have half as many. */
  readonly epochs?: number | undefined;
  readonly steps?: number | undefined;
  /** DataLoader processes of each PyTorch process. */
  readonly workers?: number | undefined;
  readonly members?: readonly number[] | undefined;
  readonly megabytes?: readonly number[] | undefined;
  /** Speed of the links between simulated hosts. */
  readonly megabits?: number | undefined;
  readonly seconds?: number | undefined;
  readonly passes?: number | undefined;
  /** A commit of this repository to measure as well. */
  readonly baseline?: string | undefined;
  /** Matmul rate of a simulated GPU. */
  readonly tflops?: number | undefined;
}

export type Print = (line: string) => void;

/** Selects the cases with a requested model and size. If none matches, throws and lists the available ones. */
export function chosenCases<Case extends { readonly network: string; readonly size: number }>(
  cases: readonly Case[],
  { networks, sizes }: BenchmarkOptions,
): readonly Case[] {
  const chosen = cases.filter(
    ({ network, size }) => (networks?.includes(network) ?? true) && (sizes?.includes(size) ?? true),
  );
  if (chosen.length > 0) return chosen;
  const found = [...(networks ?? []), ...(sizes ?? [])].join(', ');
  const known = cases.map(({ network, size }) => `${network} at ${size}`).join(', ');
  throw new Error(`no case for ${found}; expected some of: ${known}`);
}
