// Removes the secrets of web URLs from a text. A query can have a signature or a token, and user info a password.

const userInfo = /(?<=\bhttps?:\/\/)[^\s/?#]*@/g;
/** A query ends before the punctuation of the sentence around it. The lookbehind follows the `?`, so that it runs only there. */
const query = /\?(?<=\bhttps?:\/\/[^\s?#]{1,2048}\?)[^\s#"`]*[^\s#"`'),.:;]/g;

export function withoutUrlSecrets(text: string): string {
  return text.replace(userInfo, '…@').replace(query, '?…');
}

/** The form of a job's source that is shown and stored. Unlike a URL in a text, it can contain spaces. */
export function shownSource(source: string): string {
  return /^https?:/.test(source) ? source.replace(/\?[^#]*/, '?…') : source;
}
