// The coordinator process: prepares the job, serves it, decides, and writes the result. It reads the environment. On
// stdout it writes one line of JSON for each thing that a launcher has to know: what it fetches (`fetching`), how far
// it has cut texts (`cutting`), that it has claimed the output folder (`claimed`), that it listens or why it cannot
// (`ready`), and last how the job ended (`ended`).
// A launcher (THAW_LAUNCHED=1) answers `claimed` with the broker's address on stdin, so that the broker too can keep
// its files in the claimed folder, and ends this process by closing stdin. Exit status: 0 succeeded, 1 failed, 130
// cancelled.
// On a cluster (THAW_REPLACED=1) the job outlives this process: it takes over what an earlier one has begun, leaves it
// to the next one on SIGTERM, and answers after the job's end until then.

import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { heedNetwork } from '@thaw/common/network/outside-fetch.ts';
import { reportEnd, reportError } from './program/ending.ts';
import { readEnvironment } from './program/environment.ts';
import { serveOnCluster } from './program/serve-on-cluster.ts';
import { serveOptions } from './program/serve-options.ts';
import { serveJob } from './serve-job.ts';

async function main(): Promise<number> {
  heedNetwork(networkEnvironment(process.env));
  const environment = readEnvironment(process.env);
  const { isReplaced, uid } = environment;
  const options = await serveOptions(process, environment);
  const final = await (isReplaced && uid !== null ? serveOnCluster(process, options, uid) : serveJob(options));
  return reportEnd(process, final);
}

main().then(
  (status) => process.exit(status),
  (thrown: unknown) => process.exit(reportError(process, thrown)),
);
