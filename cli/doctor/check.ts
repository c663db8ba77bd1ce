// The result of one `thaw doctor` check, and advice shared by several checks.

import { messageOf } from '@thaw/common/errors/thaw-error.ts';

export interface Check {
  /** Name of the checked component, such as `GPU`. */
  readonly part: string;
  /** `missing`: a required component is unavailable. `note`: Thaw can run, but the finding is worth knowing. */
  readonly state: 'ok' | 'note' | 'missing';
  /** The finding: a version, path or measurement. */
  readonly found: string;
  /** How to fix the problem. */
  readonly advice?: string;
}

/** Advice for missing packages of a checkout. */
export const setUpAdvice = 'run any other ./thaw command to install the missing packages';
/** Advice for missing TensorFlow or nats-server. */
export const fetchAdvice = 'the first run downloads it';
export const imageAdvice = 'rebuild the images: thaw k8s images build';

export function reasonOf(thrown: unknown): string {
  const message = messageOf(thrown);
  return message.trim().split('\n')[0] ?? 'no reason given';
}
