// Reads a task of Label Studio as a row with its data and what people chose, which its own CSV has as columns too.

type Fields = Readonly<Record<string, unknown>>;

/** The controls of Label Studio whose answer is a label of the whole sample. */
const controls = ['choices', 'rating', 'number'];

/** The label of a task that nobody has answered yet; an answer without a label is another empty list. */
export const unanswered: readonly never[] = [];

/**
 * The columns of a task: those of its data, one for each question, and "label" for the only answer. A task that nobody
 * has answered has an empty list there. Other objects stay what they are.
 */
export function taskColumns(task: Fields): Fields {
  const { data, annotations } = task;
  if (!isFields(data) || !Array.isArray(annotations)) return task;
  const done = annotations.find((one: unknown) => isFields(one) && one.was_cancelled !== true);
  if (!isFields(done)) return { ...data, label: unanswered };
  const results: unknown = done.result;
  const answers = (Array.isArray(results) ? results : []).flatMap((result: unknown) => {
    const { from_name: name, type, value } = isFields(result) ? result : {};
    const isLabel = typeof type === 'string' && controls.includes(type) && isFields(value);
    return isLabel ? [[String(name), value[type]] as const] : [];
  });
  const byName = Object.fromEntries(answers);
  const [only = [], ...others] = Object.values(byName);
  return { ...data, ...byName, label: others.length === 0 ? only : byName };
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
