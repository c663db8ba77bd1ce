// Renders conversations with the Jinja chat template from tokenizer_config.json, like `apply_chat_template` in
// transformers.

import { Template } from '@huggingface/jinja';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Turn } from './conversation.ts';

/** Renders turns; `addGenerationPrompt` appends the generation prompt. Throws BadSample if the template rejects them. */
export type ChatTemplate = (turns: readonly Turn[], addGenerationPrompt: boolean) => string;

interface TokenizerConfig {
  readonly chat_template?: unknown;
  readonly bos_token?: unknown;
  readonly eos_token?: unknown;
}

/**
 * A fixed date for templates that include one, such as Llama 3.2's, so that rendering is deterministic. It is those
 * templates' own fallback date.
 */
const date = '26 Jul 2024';
/** A Jinja prefix that pins this date in any runtime. */
export const fixedDate = `{% macro strftime_now(format) %}${date}{% endmacro %}{% set date_string = "${date}" %}`;

/** Opens the template of a tokenizer. Throws NotSupported if it has none. */
export function openTemplate(config: TokenizerConfig): ChatTemplate {
  const source = sourceOf(config.chat_template);
  if (source === null) {
    const found = 'found a model without a chat template';
    throw new ThawError(
      'NotSupported',
      `spec.model.source: ${found}; expected an instruction-tuned model, such as SmolLM2-135M-Instruct`,
    );
  }
  const template = parsed(source);
  const toolSource = sourceOf(config.chat_template, 'tool_use') ?? source;
  let toolTemplate = toolSource === source ? template : undefined;
  const specialTokens = { bos_token: specialTokenOf(config.bos_token), eos_token: specialTokenOf(config.eos_token) };
  return (turns, addGenerationPrompt) => {
    const messages = turns.map(messageOf);
    const tools = turns[0]?.tools;
    if (tools) toolTemplate ??= parsed(toolSource);
    const chosen = (tools && toolTemplate) ?? template;
    try {
      const today = { date_string: date, fixed_date: () => date };
      return chosen.render({
        messages,
        ...(tools && { tools }),
        add_generation_prompt: addGenerationPrompt,
        ...today,
        ...specialTokens,
      });
    } catch (thrown) {
      throw new BadSample(`the model's chat template rejects it: ${(thrown as Error).message}`);
    }
  };
}

/** Converts a turn to a message of transformers. Templates differ in their name for the reasoning. */
function messageOf({ role, content, reasoning, toolCalls, resultOf }: Turn): object {
  return {
    role,
    content,
    ...(reasoning !== undefined && { reasoning_content: reasoning, reasoning, thinking: reasoning }),
    ...(toolCalls && { tool_calls: toolCalls.map(({ id, ...call }) => ({ id, type: 'function', function: call })) }),
    ...(resultOf && { tool_call_id: resultOf.id, name: resultOf.name }),
  };
}

/** Returns null if the template rejects the turns. */
export function unlessRefused(render: () => string): string | null {
  try {
    return render();
  } catch (thrown) {
    if (thrown instanceof BadSample) return null;
    throw thrown;
  }
}

/** Parses the template, with `strftime_now` returning the fixed date. */
function parsed(source: string): Template {
  try {
    return new Template(`{%- set strftime_now = fixed_date -%}${source}`);
  } catch (thrown) {
    const found = `found a chat template that cannot be parsed (${(thrown as Error).message})`;
    throw new ThawError('NotSupported', `spec.model.source: ${found}; expected a Jinja template, as in transformers`);
  }
}

/** Returns the template for export, with the date pinned if it uses one. Returns null if there is no template. */
export function portableTemplate(config: TokenizerConfig): string | null {
  const source = sourceOf(config.chat_template);
  return source !== null && /strftime_now|date_string/.test(source) ? fixedDate + source : source;
}

/** Returns the only template, or the one with this name among several. */
function sourceOf(template: unknown, wanted = 'default'): string | null {
  if (typeof template === 'string') return template;
  if (!Array.isArray(template)) return null;
  const named = template as readonly { readonly name?: unknown; readonly template?: unknown }[];
  const found = named.find(({ name }) => name === wanted)?.template;
  return typeof found === 'string' ? found : null;
}

/** Returns a special token, which tokenizer_config.json stores as a string or an object. Empty if absent. */
export function specialTokenOf(token: unknown): string {
  const { content = token } = Object(token) as { readonly content?: unknown };
  return typeof content === 'string' ? content : '';
}
