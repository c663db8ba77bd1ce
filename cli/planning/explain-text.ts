// Formats `thaw plan --explain`.

import type { RuleText } from '@thaw/job/rules/rule.ts';
import type { ExplainedValue } from '@thaw/plan/explain-job.ts';
import { plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { defaultColumns } from '@thaw/terminal/text-columns.ts';
import { stringify } from 'yaml';

export interface Explanation {
  readonly values: readonly ExplainedValue[];
  /** The rules that have changed the job. */
  readonly rules: readonly RuleText[];
  readonly sideEffects: readonly string[];
}

export function explanationText({ values, rules, sideEffects }: Explanation): string {
  const lines = [
    'Values, as VALUE [ORIGIN OR RULES; FIELD THAT OVERRIDES IT]',
    ...values.map(valueText),
    '',
    'Rules',
    ...rules.map(({ name, sets, why }) => `${name}: ${sets}. ${why}`),
    ...sideEffects.map((sentence) => `note: ${sentence}`),
  ];
  return `${lines.map((line) => wrapText(plainText(line), defaultColumns - 4).join('\n    ')).join('\n')}\n`;
}

function valueText({ path, value, origin, rules, field }: ExplainedValue): string {
  const sources = rules.length === 0 || origin === 'job file' ? [origin, ...rules] : rules;
  const shown = stringify(value, { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 }).trim();
  return `${path}: ${shown} [${sources.join(', ')}${field === null ? '' : `; ${field}`}]`;
}
