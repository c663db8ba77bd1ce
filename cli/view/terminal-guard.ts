// Restores the terminal on Ctrl-Z and on process exit, including an uncaught exception (Node emits `exit` before it
// prints the trace). For signals that end a run, the command calls the view's `end` instead.

export interface Guarded {
  /** Clears the progress display and shows the cursor. */
  release(): void;
  /** Redraws the progress display, after a Ctrl-Z. */
  resume(): void;
}

/** Installs the handlers. Returns a function that removes them. */
export function guardTerminal({ release, resume }: Guarded): () => void {
  const stop = (): void => {
    release();
    process.kill(process.pid, 'SIGSTOP');
  };
  process.on('exit', release);
  process.on('SIGTSTP', stop);
  process.on('SIGCONT', resume);
  return () => {
    process.off('exit', release);
    process.off('SIGTSTP', stop);
    process.off('SIGCONT', resume);
  };
}
