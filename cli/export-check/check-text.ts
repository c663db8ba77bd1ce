// Formats the results of export checks.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Difference, ExportCheck } from '@thaw/results/export-check.ts';

const faults: Readonly<Record<Difference['fault'], string>> = {
  template: 'the chat template',
  tokenizer: 'the tokenizer',
  weights: 'the weights or the model config',
  ends: 'the stop tokens',
};

/** Formats one check as a line. `recheckCommand` is the command that reruns the check. */
export function checkText(check: ExportCheck, recheckCommand: string): string {
  const about = `${check.format} in ${check.program}`;
  if ('reason' in check) {
    if (check.outcome === 'failed') return `${about} failed: ${check.reason}`;
    return `${about} was not checked: ${check.reason}; check it later with \`${recheckCommand}\``;
  }
  const { questions, tokens, ties, differences } = check;
  const [first] = differences;
  if (first) {
    const count = `${differences.length} of ${plural(questions, 'prompt')}`;
    return `${about} differs from Thaw on ${count} because of ${faults[first.fault]}: prompt ${first.question}, ${first.message}`;
  }
  const tiesText = ties > 0 ? `, except for ${plural(ties, 'tie')} between two tokens` : '';
  return `${about} matches Thaw on ${plural(questions, 'prompt')}, ${plural(tokens, 'token')}${tiesText}`;
}

export function isFault({ outcome }: ExportCheck): boolean {
  return outcome === 'differs' || outcome === 'failed';
}

/** Returns an error that lists the failed checks, or null if there are none. */
export function faultOf(checks: readonly ExportCheck[]): ThawError | null {
  const lines = checks.filter(isFault).map((check) => checkText(check, ''));
  return lines.length > 0 ? new ThawError('ExportDiffers', lines.join('\n')) : null;
}
