// The inference process: holds one model and answers requests, until its parent hangs up; it also trains for a range
// test, and computes frozen features and vectors. It is a process of its own, because the TensorFlow library writes to
// stderr as it likes and takes down the process that loads it when it dies.

import { writeSync } from 'node:fs';
import { answerParent } from './answer-parent.ts';

const answer = answerParent({
  send: (message) => void process.send?.(message),
  lost(reason) {
    writeSync(process.stderr.fd, `\n${reason}\n`);
    process.exit(1);
  },
});

// Ctrl-C reaches every process of a terminal; this one ends when whoever asks it does.
process.on('SIGINT', () => undefined);
process.on('disconnect', () => process.exit(0));
process.on('message', answer);
