// Every default that depends on the job, its model or its dataset is a named rule. The manual lists the rules, and
// `thaw plan --explain` shows the values that each one has set.

import { isDeepStrictEqual } from 'node:util';
import { valueAt } from '../problems.ts';

export interface RuleText {
  readonly name: string;
  readonly when: string;
  readonly sets: string;
  readonly why: string;
  /** Fields that turn the rule off although they set another value. The plan reports that. */
  readonly yieldsTo?: readonly string[];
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
  readonly spec: object;
  /** Collects the effects, in order. */
  readonly trace?: RuleEffect[] | undefined;
}

export function applyRules<Draft extends object, Facts extends RuleContext>(
  rules: readonly Rule<Draft, Facts>[],
  initial: Draft,
  facts: Facts,
): Draft {
  return rules.reduce((draft, rule) => applyChange(rule, draft, rule.apply(draft, facts), facts), initial);
}

/** Records a rule's effect and returns `next`, or returns `draft` if the job file turns the rule off. */
export function applyChange<Draft>(rule: RuleText, draft: Draft, next: Draft, { spec, trace }: RuleContext): Draft {
  const changed = changedPaths(draft, next);
  if (changed.length === 0) return draft;
  const yieldedTo = rule.yieldsTo?.find((field) => valueAt(spec, field.split('.')) !== undefined);
  trace?.push(yieldedTo ? { rule, changed: [], yieldedTo } : { rule, changed });
  return yieldedTo ? draft : next;
}

function changedPaths(before: unknown, now: unknown, path: readonly string[] = []): string[] {
  if (isDeepStrictEqual(before, now)) return [];
  if (typeof now !== 'object' || now === null) return [path.join('.')];
  const keys = Object.keys({ ...Object(before), ...now });
  const inner = keys.flatMap((key) => changedPaths(valueAt(before, [key]), valueAt(now, [key]), [...path, key]));
  return inner.length === 0 && before === undefined ? [path.join('.')] : inner;
}
