// Shortens lists for messages.

/** Joins the first `itemsMax` items and counts the others: "a, b and 3 more", or "a; b; and 3 more". */
export function listText(items: readonly string[], itemsMax: number, separator = ', '): string {
  const shown = items.slice(0, itemsMax).join(separator);
  if (items.length <= itemsMax) return shown;
  return `${shown}${separator === ', ' ? ' ' : separator}and ${items.length - itemsMax} more`;
}
