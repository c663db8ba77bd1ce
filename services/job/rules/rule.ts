// Every default that depends on the job, its model or its dataset is a rule. Rules run in the order of their list, each on
// the result of the one before. Only this file compares versions of the defaults.

import { isDeepStrictEqual } from 'node:util';
import { latestDefaults } from '../defaults-version.ts';
import { valueAt } from '../problems.ts';

/** The manual and `thaw plan --explain` show these fields. */
export interface RuleText {
  readonly name: string;
  /** The first and the last version of `spec.defaults` with this rule. Default: all. */
  readonly since?: number;
  readonly until?: number;
  readonly when: string;
  readonly sets: string;
  readonly why: string;
  /** Fields that turn the rule off although they set another value. The plan reports that. */
  readonly yieldsTo?: readonly { readonly field: string; readonly until?: number }[];
}

export interface Rule<Draft, Facts> extends RuleText {
  /** Returns the draft itself if the rule does not apply. */
  apply(draft: Draft, facts: Facts): Draft;
}

/** What a rule has done: the dotted paths that it changed in its draft, or the field that turned it off. */
export interface RuleEffect {
  readonly rule: RuleText;
  readonly changed: readonly string[];
  readonly yieldedTo?: string;
}

export interface RuleContext {
  readonly spec: { readonly defaults?: number | undefined };
  /** Collects the effects, in order. */
  readonly trace?: RuleEffect[] | undefined;
}

export function applyRules<Draft extends object, Facts extends RuleContext>(
  rules: readonly Rule<Draft, Facts>[],
  initial: Draft,
  facts: Facts,
): Draft {
  const { spec, trace } = facts;
  let draft = initial;
  for (const rule of rules.filter((one) => isInVersion(one, spec))) {
    const next = rule.apply(draft, facts);
    const changed = changedPaths(draft, next);
    if (changed.length === 0) continue;
    const blocker = rule.yieldsTo?.find(
      (one) => isInVersion(one, spec) && valueAt(spec, one.field.split('.')) !== undefined,
    );
    trace?.push(blocker ? { rule, changed: [], yieldedTo: blocker.field } : { rule, changed });
    if (!blocker) draft = next;
  }
  return draft;
}

export function isInVersion(
  { since = 1, until = latestDefaults }: Pick<RuleText, 'since' | 'until'>,
  { defaults = latestDefaults }: RuleContext['spec'],
): boolean {
  return since <= defaults && defaults <= until;
}

function changedPaths(before: unknown, now: unknown, path: readonly string[] = []): string[] {
  if (isDeepStrictEqual(before, now)) return [];
  if (typeof now !== 'object' || now === null) return [path.join('.')];
  const keys = Object.keys({ ...Object(before), ...now });
  const inner = keys.flatMap((key) => changedPaths(valueAt(before, [key]), valueAt(now, [key]), [...path, key]));
  return inner.length === 0 && before === undefined ? [path.join('.')] : inner;
}
