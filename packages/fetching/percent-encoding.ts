// Encodes the keys of objects for URLs.

/** Percent-encodes all RFC 3986 reserved characters, so that the signed and the sent URL are identical. */
export function percentEncoded(part: string): string {
  return encodeURIComponent(part).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
