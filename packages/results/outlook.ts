// The names in a job's outlook, which its metrics, its status and the terminal share.

/** What a job is doing. Searching is the head search. Preprocessing makes compact copies, on pods or on the trainers. */
export const operations = [
  'Indexing',
  'Starting',
  'Extracting',
  'Training',
  'Testing',
  'Exporting',
  'WaitingForTrainers',
  'WaitingForBucket',
  'Suspended',
  'Succeeded',
  'Failed',
  'Cancelled',
  'Preprocessing',
  'Searching',
  'Validating',
] as const;

/** The operations in which samples are processed. */
export const workingOperations: readonly string[] = [
  'Searching',
  'Preprocessing',
  'Extracting',
  'Training',
  'Validating',
  'Testing',
] satisfies readonly Operation[];
export type Operation = (typeof operations)[number];

/**
 * What a trainer's time goes to. `bucket` covers all downloads of samples, `cache` the feature cache's I/O, and
 * `recomputation` the frozen layers of samples whose features the cache lacks.
 */
export const resources = ['idle', 'compute', 'bucket', 'decoding', 'cache', 'recomputation', 'exchange'] as const;
export type Resource = (typeof resources)[number];
export type ResourceSeconds = Readonly<Record<Resource, number>>;

/**
 * What limits a job's speed. `host` is the thread that launches a GPU's kernels. `compute` is either that or the GPU, whose
 * busy time is unknown.
 */
export const bottlenecks = [
  'bucket',
  'decoding',
  'cache',
  'gpu',
  'cpu',
  'exchange',
  'disk',
  'startup',
  'trainers',
  'none',
  'recomputation',
  'host',
  'compute',
] as const;
export type Bottleneck = (typeof bottlenecks)[number];

const bottleneckTitles: Readonly<Record<string, string>> = {
  cache: 'feature cache',
  recomputation: 'cache misses',
  gpu: 'GPU',
  cpu: 'CPU',
  host: 'host CPU',
  compute: 'GPU or host CPU',
};

export function bottleneckText(bottleneck: string): string {
  return bottleneckTitles[bottleneck] ?? bottleneck;
}
