// Recognizes the markers that spreadsheets, libraries and databases write for missing values and formula errors.

/** Spreadsheet errors in any language (#REF!, #¡VALOR!, #NOM?, #N/A), and the ### of cells that are too narrow. */
const errorForms = [/^#[¡¿]?\p{Lu}[\p{Lu}\d/_ ]*[!?]$/u, /^#\p{Lu}\/\p{Lu}$/u, /^Err:\d{3}$/, /^#{3,}$/];

/** Localized forms of #N/A that the patterns above miss. */
const errorWords = new Set(['#NV', '#NA', '#N/A N/A', '#YOK', '#HIÁNYZIK', '#PUUTTUU', '#PUUDUB', '#NENÍ_K_DISPOZICI']);

/** Unambiguous missing-value markers of pandas and database dumps. */
const missingMarkers = new Set(['<NA>', 'NaT', '\\N']);

/**
 * Words that may mark a missing value but may also be a class: "None" (nothing found), "nan" (grandmother), "NA"
 * (Namibia).
 */
const ambiguousMarkers = new Set([
  ...['nan', 'NaN', 'NAN', '-nan', 'None', 'null', 'Null', 'NULL', '(null)', 'nil', 'undefined'],
  ...['NA', 'N/A', 'n/a', 'N.A.', 'n.a.'],
]);

/** Describes an invalid value, as an apposition for a message; null if the string may be a real value. */
export function whyNoValue(text: string): string | null {
  if (errorWords.has(text) || errorForms.some((form) => form.test(text))) return 'a spreadsheet error';
  return missingMarkers.has(text) ? 'a missing-value marker' : null;
}

/** Whether a string may mark a missing value. */
export function mayBeMissingValue(text: string): boolean {
  return ambiguousMarkers.has(text) || whyNoValue(text) !== null;
}
