// Says in words what the checks of exports have found.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Difference, ExportCheck } from '@thaw/common/results/export-check.ts';
import { plural } from '@thaw/common/text/number-text.ts';

const faults: Readonly<Record<Difference['fault'], string>> = {
  template: 'the chat template is at fault',
  tokenizer: 'the tokenizer is at fault',
  weights: "the weights or the network's settings are at fault",
  ends: 'the tokens that end an answer are at fault',
};

/** One line for a check. `later`: the command that checks again. */
export function checkText(check: ExportCheck, later: string): string {
  const about = `${check.format} in ${check.program}`;
  if ('reason' in check) {
    if (check.outcome === 'failed') return `${about} does not answer: ${check.reason}`;
    return `${about} was not checked: ${check.reason}; \`${later}\` does it later`;
  }
  const { questions, tokens, ties, differences } = check;
  const [first] = differences;
  if (first) {
    const count = `${differences.length} of ${plural(questions, 'question')}`;
    return `${about} differs from Thaw in ${count}, and ${faults[first.fault]}: question ${first.question}, ${first.message}`;
  }
  const but = ties > 0 ? `, but for ${plural(ties, 'tie')} between two tokens` : '';
  return `${about} answers ${plural(questions, 'question')} as Thaw does, ${plural(tokens, 'token')}${but}`;
}

export function isFault({ outcome }: ExportCheck): boolean {
  return outcome === 'differs' || outcome === 'failed';
}

/** The error for the checks that have found a fault; null where none has. */
export function faultOf(checks: readonly ExportCheck[]): ThawError | null {
  const lines = checks.filter(isFault).map((check) => checkText(check, ''));
  return lines.length > 0 ? new ThawError('ExportDiffers', lines.join('\n')) : null;
}
