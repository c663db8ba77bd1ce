// Combines the annotations of a Label Studio task. Those that are marked as ground truth win, and otherwise the majority.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { majorityItems, median, plurality } from '../shared/votes.ts';

/** The results by the name of their control; undefined for a control on which the annotators are tied. */
export type AgreedResults = ReadonlyMap<string, readonly Fields[] | undefined>;

/** Returns the results of each annotation that counts; none for an unannotated task. */
export function submittedResults({ annotations, completions }: Fields): Fields[][] {
  const submitted = [annotations ?? completions]
    .flat()
    .filter(isFields)
    .filter((one) => one.was_cancelled !== true);
  const truths = submitted.filter((one) => one.ground_truth === true);
  return (truths.length > 0 ? truths : submitted).map(({ result }) => [result].flat().filter(isFields));
}

/** Votes on the results that the reader uses. Returns null for an unannotated task. */
export function agreedResults(task: Fields, isUsed: (result: Fields) => boolean): AgreedResults | null {
  const annotations = submittedResults(task).map((results) => results.filter(isUsed));
  if (annotations.length === 0) return null;
  const controls = annotations.map((results) => groupBy(results, ({ from_name: name }) => String(name)));
  const names = new Set(controls.flatMap((own) => [...own.keys()]));
  return new Map(Array.from(names, (name) => [name, vote(controls.map((own) => own.get(name) ?? []))]));
}

/** Returns the values of all controls; undefined if the annotators are tied on one. */
export function agreedValues(results: AgreedResults): Fields[] | undefined {
  const controls = [...results.values()];
  return controls.includes(undefined) ? undefined : controls.flatMap((own = []) => own.map(valueIn));
}

export const valueIn = ({ value }: Fields): Fields => (isFields(value) ? value : {});

function vote(votes: readonly (readonly Fields[])[]): readonly Fields[] | undefined {
  const [first] = votes.flat();
  if (!first || votes.length === 1) return votes[0];
  const values = votes.map((results) => results.map(valueIn));
  if (first.type === 'number')
    return [{ ...first, value: { number: median(values.flat().map(({ number }) => Number(number))) } }];
  if (first.type === 'choices') {
    const lists = values.map((own) => own.flatMap(({ choices }) => choices));
    const choices = majorityItems(lists, String) ?? plurality(lists, setKey);
    return choices && [{ ...first, value: { choices } }];
  }
  const whole = plurality(votes, (results) => setKey(results.map(valueIn)));
  // Annotators rarely agree on the exact times of a segment, so a vote on each one would drop real actions.
  const areSpans = values.flat().every(({ text }) => typeof text === 'string');
  return (areSpans ? majorityItems(votes, (result) => setKey([valueIn(result)])) : undefined) ?? whole;
}

/** Identifies values regardless of their order, and that of their fields. */
function setKey(values: readonly unknown[]): string {
  const sorted = (_: string, one: unknown) => (isFields(one) ? Object.entries(one).sort() : one);
  return String(values.map((value) => JSON.stringify(value, sorted)).sort());
}

/**
 * Returns one record per task of a JSON-MIN export, which has one for each annotation. `onTie` is called with the first
 * record of a task that has no majority. Other records are returned unchanged.
 */
export function agreedRecords<Listed extends { readonly object: Fields }>(
  records: Iterable<Listed>,
  onTie: (record: Listed) => void,
): Listed[] {
  const taskOf = (record: Listed) => ('annotation_id' in record.object ? (record.object.id ?? record) : record);
  const regionsOf = ({ object }: Listed): string => setKey(Object.values(object).filter(Array.isArray).flat());
  return [...groupBy(records, taskOf).values()].flatMap((same) => {
    const agreed = same.length === 1 ? same[0] : plurality(same, regionsOf);
    if (!agreed) onTie(same[0] as Listed);
    return agreed ? [agreed] : [];
  });
}
