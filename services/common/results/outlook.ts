// The names in a job's outlook, which its metrics, its status and the terminal share.

/** What a job is doing. Validation between epochs is part of Training. */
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
] as const;
export type Operation = (typeof operations)[number];

/** What a trainer's time goes to. `bucket` covers all downloads of samples, and `cache` the feature cache's I/O. */
export const resources = ['idle', 'compute', 'bucket', 'decoding', 'cache', 'exchange'] as const;
export type Resource = (typeof resources)[number];
export type ResourceSeconds = Readonly<Record<Resource, number>>;

/** What limits a job's speed. */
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
] as const;
export type Bottleneck = (typeof bottlenecks)[number];

const bottleneckTitles: Readonly<Record<string, string>> = { cache: 'feature cache', gpu: 'GPU', cpu: 'CPU' };

export function bottleneckText(bottleneck: string): string {
  return bottleneckTitles[bottleneck] ?? bottleneck;
}
