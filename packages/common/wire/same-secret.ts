// Compares secrets in a time that does not depend on where they differ, or on their lengths.

import { createHash, timingSafeEqual } from 'node:crypto';

export function isSameSecret(found: string, expected: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(found), digest(expected));
}
