// How long a trainer waits for a coordinator or a broker that is away.

/**
 * How long a trainer that was let in waits without a coordinator before it gives up, unless a launcher watches over
 * both.
 */
const memberPatienceSeconds = 600;
const strangerPatienceSeconds = 10;
/** How long a lost broker is tried again: longer than the coordinator waits for it, so that the coordinator decides. */
const brokerPatienceMilliseconds = 60_000;
/**
 * How long a broker is tried again that is restarted when it ends: its pod may have to wait for its volume. A trainer
 * that cannot reach a running broker reports that.
 */
const launchedBrokerPatienceMilliseconds = 600_000;

/**
 * How long a coordinator is waited for. One that is restarted goes on with the trainers that wait for it, holding the
 * state.
 */
export function coordinatorSeconds({
  launched,
  isWelcome,
}: Readonly<Record<'launched' | 'isWelcome', boolean>>): number {
  if (launched) return Number.POSITIVE_INFINITY;
  return isWelcome ? memberPatienceSeconds : strangerPatienceSeconds;
}

export function brokerMilliseconds({ launched }: { readonly launched: boolean }): number {
  return launched ? launchedBrokerPatienceMilliseconds : brokerPatienceMilliseconds;
}
