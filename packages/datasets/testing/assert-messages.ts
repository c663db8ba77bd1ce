// Checks a list of warnings or reasons by pattern, so that tests do not depend on whole sentences.

import assert from 'node:assert/strict';

/** Asserts that there is exactly one message per pattern, in the same order. */
export function assertMessages(messages: readonly string[] | undefined, patterns: readonly RegExp[]): void {
  assert.equal(messages?.length, patterns.length, `expected ${patterns.length} messages: ${JSON.stringify(messages)}`);
  for (const [i, pattern] of patterns.entries()) assert.match(messages[i] ?? '', pattern);
}
