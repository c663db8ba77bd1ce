// Handles Ctrl-C and similar signals for a command with child processes. The first signal requests a graceful shutdown,
// and a second one forces it.

export interface Stopping {
  /** Resolves with the name of the first signal. */
  readonly requested: Promise<NodeJS.Signals>;
  /** Whether a stop signal has arrived. */
  readonly isRequested: boolean;
  /** Stops watching, so that signals end this process as usual. */
  release(): void;
}

const stopSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM'];

/** Watches signals, calling `onRepeat` for each one after the first. SIGHUP is not watched under nohup. */
export function watchSignals(env: NodeJS.ProcessEnv, onRepeat: () => void = () => undefined): Stopping {
  const signals = env.THAW_NOHUP === '1' ? stopSignals : [...stopSignals, 'SIGHUP' as const];
  let isRequested = false;
  let request = (_signal: NodeJS.Signals): void => undefined;
  const requested = new Promise<NodeJS.Signals>((resolve) => {
    request = resolve;
  });
  const onSignal = (signal: NodeJS.Signals): void => {
    if (isRequested) onRepeat();
    isRequested = true;
    request(signal);
  };
  for (const signal of signals) process.on(signal, onSignal);
  return {
    requested,
    get isRequested() {
      return isRequested;
    },
    release() {
      for (const signal of signals) process.off(signal, onSignal);
    },
  };
}
