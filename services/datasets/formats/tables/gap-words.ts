// Recognises what spreadsheets, programs and databases write where a value is missing or a formula went wrong.

/**
 * Forms of errors in spreadsheets: #REF!, #¡VALOR!, #NOM? and so on in every language, #N/A and its like, and cells
 * that were too narrow.
 */
const errorForms = [/^#[¡¿]?\p{Lu}[\p{Lu}\d/_ ]*[!?]$/u, /^#\p{Lu}\/\p{Lu}$/u, /^Err:\d{3}$/, /^#{3,}$/];

/** Spreadsheets' words for "not available" in languages that write it without a slash. */
const errorWords = new Set(['#NV', '#NA', '#N/A N/A', '#YOK', '#HIÁNYZIK', '#PUUTTUU', '#PUUDUB', '#NENÍ_K_DISPOZICI']);

/** Missing values as pandas and dumps of databases write them; they mean nothing else. */
const gaps = new Set(['<NA>', 'NaT', '\\N']);

/** Words that may stand for a missing value, but also for a class: nothing found, a grandmother, Namibia. */
const possibleGaps = new Set([
  ...['nan', 'NaN', 'NAN', '-nan', 'None', 'null', 'Null', 'NULL', '(null)', 'nil', 'undefined'],
  ...['NA', 'N/A', 'n/a', 'N.A.', 'n.a.'],
]);

/** Why a text is no value, as the end of a sentence; null for a text that may be meant. */
export function whyNoValue(text: string): string | null {
  if (errorWords.has(text) || errorForms.some((form) => form.test(text))) return 'an error of a spreadsheet';
  return gaps.has(text) ? 'what programs write for a missing value' : null;
}

/** Whether a text may stand for a missing value. */
export function isPossibleGap(text: string): boolean {
  return possibleGaps.has(text) || whyNoValue(text) !== null;
}
