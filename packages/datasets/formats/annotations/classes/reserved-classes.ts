// Reserved class names that annotation tools use for the background and for ignore regions.

import { background } from '@thaw/common/labels/label.ts';

/** Class name of regions that training and evaluation ignore. */
export const ignored = '__ignore__';

/** Normalizes a class name; null for an ignore region. */
export function normalizeClassName(name: string): string | null {
  if (/^_*background_*$/i.test(name.trim())) return background;
  return /^_+ignore_+$/i.test(name.trim()) ? null : name;
}
