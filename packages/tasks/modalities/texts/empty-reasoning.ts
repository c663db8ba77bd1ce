// Qwen3's template writes an empty <think> block before an answer without reasoning, so a fine-tuned model generates
// one too. It is not part of the reply.

export function withoutEmptyReasoning(reply: string): string {
  return reply.replace(/^\s*<think>\s*<\/think>\n*/, '');
}

/** Whether the beginning of a reply can still become an empty block, and so must not be streamed yet. */
export function mayBeEmptyReasoning(beginning: string): boolean {
  return '<think></think>'.startsWith(beginning.trimStart().replace(/^<think>\s+/, '<think>'));
}
