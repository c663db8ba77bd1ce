// Timeouts for an unreachable coordinator or broker.

/** How long an admitted trainer waits for a lost coordinator, unless a launcher supervises both. */
const admittedTimeoutSeconds = 600;
const unadmittedTimeoutSeconds = 10;
/** Broker reconnect timeout. It exceeds the coordinator's timeout, so the coordinator decides the outcome. */
const brokerTimeoutMilliseconds = 60_000;
/**
 * Reconnect timeout for a broker that is restarted automatically; its pod may have to wait for its volume. The timeout
 * is finite so that a trainer that cannot reach a running broker reports it.
 */
const launchedBrokerTimeoutMilliseconds = 600_000;

/** How long to wait for the coordinator. A restarted coordinator resumes from the state of the waiting trainers. */
export function coordinatorSeconds({
  launched,
  isWelcome,
}: Readonly<Record<'launched' | 'isWelcome', boolean>>): number {
  if (launched) return Number.POSITIVE_INFINITY;
  return isWelcome ? admittedTimeoutSeconds : unadmittedTimeoutSeconds;
}

export function brokerMilliseconds({ launched }: { readonly launched: boolean }): number {
  return launched ? launchedBrokerTimeoutMilliseconds : brokerTimeoutMilliseconds;
}
