// Names that tools give to what is no class: the background, and places that nobody should judge.

/** Name of the places between objects. */
export const background = 'background';

/** Name of what is neither learned nor judged. */
export const ignored = '__ignore__';

/** The class that a name means; null for places that are neither learned nor judged. */
export function meantName(name: string): string | null {
  if (/^_*background_*$/i.test(name.trim())) return background;
  return /^_+ignore_+$/i.test(name.trim()) ? null : name;
}
