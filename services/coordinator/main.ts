// The coordinator process: prepares the job, coordinates training and exports the model. It is configured by
// environment variables.
//
// It writes one JSON line to stdout for each event that a launcher needs: download progress (`fetching`), tokenization
// progress (`cutting`), the claimed output folder (`claimed`), its address or startup error (`ready`), and the outcome
// (`ended`). A launcher (THAW_LAUNCHED=1) replies to `claimed` with the broker's address on stdin, so that the broker
// can store its files in that folder, and stops this process by closing stdin.
//
// Exit status: 0 succeeded, 1 failed, 130 cancelled. On a cluster (THAW_REPLACED=1) the job outlives this process,
// which takes over from its predecessor and leaves the job to its successor on SIGTERM. After the job ends, it keeps
// serving the status until SIGTERM.

import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { runCoordinator } from './program/run-coordinator.ts';

configureNetwork(networkEnvironment(process.env));
void runCoordinator(process, process.env).then((status) => process.exit(status));
