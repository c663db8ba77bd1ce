// Formats a trial's hyperparameters, using the shortest unambiguous field names.

import type { Settings } from './schema.ts';

/** The shortest unique suffix of each field's path. */
export function shortNames(fields: readonly string[]): ReadonlyMap<string, string> {
  const endOf = (field: string, parts: number): string => field.split('.').slice(-parts).join('.');
  return new Map(
    fields.map((field) => {
      const others = fields.filter((other) => other !== field);
      let parts = 1;
      while (others.some((other) => endOf(other, parts) === endOf(field, parts)) && endOf(field, parts) !== field)
        parts += 1;
      return [field, endOf(field, parts)];
    }),
  );
}

export function settingText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value).replaceAll(/"([^"\\]*)"/g, '$1');
}

/** All settings in one line: "learningRate 0.003, augment [{flip:{}}]". */
export function settingsText(settings: Settings): string {
  const names = shortNames(Object.keys(settings));
  return Object.entries(settings)
    .map(([field, value]) => `${names.get(field)} ${settingText(value)}`)
    .join(', ');
}
