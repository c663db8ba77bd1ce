// An object parsed from JSON or YAML, before its fields are validated.

/** The fields of a JSON object or a table row. */
export type Fields = Readonly<Record<string, unknown>>;

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
