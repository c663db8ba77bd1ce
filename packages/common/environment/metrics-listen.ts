// Derives the metrics addresses from THAW_METRICS_LISTEN. Prometheus scrapes fixed addresses, so the processes of a
// local run use consecutive ports.

import { addressOf, hostOf, portOf } from './address.ts';
import { listenAddress } from './http-listen.ts';

/** The coordinator's address, host:port; port 0 takes a free one. Throws SettingInvalid. */
export function metricsListen({ THAW_METRICS_LISTEN: listen }: NodeJS.ProcessEnv): string {
  return listenAddress('THAW_METRICS_LISTEN', listen, '0.0.0.0:9400 or [::]:9400');
}

/**
 * The address of the trainer with this index on the coordinator's machine. Trainers have the ports after the
 * coordinator's.
 */
export function metricsListenOf(listen: string, index: number): string {
  const port = portOf(listen);
  return addressOf(hostOf(listen), port === 0 ? 0 : port + 1 + index);
}
