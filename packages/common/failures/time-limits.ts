// The time limits of the failure policy: how long Thaw waits for a GPU or a child process, and what it concludes then
// (ADR 46). The runbook's table is generated from this file.

/** Tests shorten the limit that they would otherwise wait for. */
const shortenedSeconds = Number(process.env.THAW_TEST_HANG_SECONDS);

export const hangTimeout = {
  /** For a trainer that others wait for. */
  seconds: 60,
  /** For a trainer that loads or has to exit, and for a child process. Two such hangs end a job within a quarter of an hour. */
  aloneSeconds: shortenedSeconds || 300,
  /** For a call that may compile kernels: the driver's initialization, or a function's first run. */
  compilingSeconds: 1800,
  /** A limit grows to this multiple of the slowest batch or GPU call so far. */
  slowestTimes: 10,
} as const;

/** How long a killed process may take to exit. One that is blocked in a driver never does. */
export const exitSeconds = shortenedSeconds || 60;

/** How long a fallback to a slower compile mode waits for a second node, which may have to start and pull the image. */
export const secondCheckSeconds = 1200;

/** For one kubectl command, which may wait for an interactive login or for a deletion. */
export const kubectlSeconds = 1800;

export interface TimeLimit {
  readonly wait: string;
  readonly seconds: number;
  /** Whether `hangTimeout.slowestTimes` applies. */
  readonly grows?: true;
  readonly verdict: string;
}

export const timeLimits: readonly TimeLimit[] = [
  {
    wait: 'A GPU call or a batch of a trainer that trains, extracts or evaluates',
    seconds: hangTimeout.seconds,
    grows: true,
    verdict: '`TrainerHung`',
  },
  {
    wait: 'A GPU call of a trainer that loads or has to exit, of a compilation check, or of an inference process',
    seconds: hangTimeout.aloneSeconds,
    grows: true,
    verdict:
      '`TrainerHung`, or `EngineUnavailable` in an inference command. A compiled mode that hangs in its check is rejected instead.',
  },
  {
    wait: "A GPU call that may compile: the driver's initialization, or a function's first run",
    seconds: hangTimeout.compilingSeconds,
    verdict: 'As in the previous row',
  },
  {
    wait: 'A compilation check or an inference process that is blocked, uses no CPU and does not compile',
    seconds: hangTimeout.aloneSeconds,
    verdict: 'As in the previous row',
  },
  {
    wait: 'The exit of a killed process',
    seconds: exitSeconds,
    verdict: 'Thaw continues without the process. A compilation check fails, because the process still holds the GPU.',
  },
  {
    wait: "A second node's compilation check, before a [fallback](gpu.md#compilation)",
    seconds: secondCheckSeconds,
    verdict: 'The job uses the best result so far.',
  },
  { wait: 'A kubectl command that does not watch or stream', seconds: kubectlSeconds, verdict: '`ClusterFailed`' },
];
