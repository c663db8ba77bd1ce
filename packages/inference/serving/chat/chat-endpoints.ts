// OpenAI-compatible endpoints for chat models: POST /v1/chat/completions and GET /v1/models.

import { randomInt, randomUUID } from 'node:crypto';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { assistantRole } from '@thaw/tasks/modalities/texts/conversation.ts';
import type { GeneratedText } from '../../process/messages.ts';
import type { Generate } from '../generate-route.ts';
import { type GenerationQueue, requireCapacity } from '../generation-queue.ts';
import { type SendEvent, type StreamedResponse, streamEvents } from '../http-responses.ts';
import type { Endpoint } from '../model-server.ts';
import { readBody } from '../request-body.ts';
import { createBodies } from '../uploads.ts';
import { chatErrorResponse } from './chat-errors.ts';
import { type ChatRequest, parseChatRequest, wanted } from './chat-request.ts';

/** Maximum size of a request body. */
const bodyBytesMax = 2 ** 20;

const secondsNow = (): number => Math.floor(Date.now() / 1000);

/** `name` is the model's name. */
export function chatEndpoints(queue: GenerationQueue, name: string): Endpoint[] {
  const bodies = createBodies(bodyBytesMax, "the conversation exceeds the model's context length");
  const model = { id: name, object: 'model', created: secondsNow(), owned_by: 'thaw' };
  const serve: Endpoint['serve'] = async (request, signal) => {
    requireCapacity(queue);
    const chatRequest = await bodies.read(request, requestOf);
    const { turns: text, tokens, temperature, topP, stops, seed = randomInt(2 ** 32) } = chatRequest;
    const generate: Generate = (onText) =>
      queue.write({ text, tokens, temperature, topP, stops, seed }, { onText, signal });
    const head = { id: `chatcmpl-${randomUUID()}`, created: secondsNow(), model: name };
    if (chatRequest.isStreamed) return streamChunks(generate, { head, streamsUsage: chatRequest.streamsUsage });
    const generated = await generate(() => undefined);
    const message = { role: assistantRole, content: generated.text, refusal: null };
    const choices = [{ index: 0, message, logprobs: null, finish_reason: finishReasonOf(generated) }];
    const body = { ...head, object: 'chat.completion', choices, usage: usageOf(generated) };
    return { status: 200, body, samples: 1 };
  };
  const staticEndpoint = (path: string, body: object): Endpoint => ({
    path,
    serve: async () => ({ status: 200, body }),
  });
  return [
    { path: '/v1/chat/completions', wanted, serve },
    staticEndpoint('/v1/models', { object: 'list', data: [model] }),
    staticEndpoint(`/v1/models/${encodeURIComponent(name)}`, model),
  ];
}

async function requestOf(body: Uint8Array): Promise<ChatRequest> {
  const found = await readBody(body, 'application/json', wanted);
  if (found.kind === 'json') return parseChatRequest(found.value);
  throw new ThawError('DataInvalid', `found a ${found.kind}; expected ${wanted}`);
}

/** Resolves only at the first chunk, so that a rejected conversation still gets an HTTP error status. */
function streamChunks(
  generate: Generate,
  { head, streamsUsage }: { readonly head: object; readonly streamsUsage: boolean },
): Promise<StreamedResponse> {
  const chunk = { ...head, object: 'chat.completion.chunk', ...(streamsUsage && { usage: null }) };
  const deltaOf = (delta: object, finish: string | null = null): object => ({
    ...chunk,
    choices: [{ index: 0, delta, logprobs: null, finish_reason: finish }],
  });
  return new Promise((resolve, reject) => {
    const write = async (send: SendEvent): Promise<void> => {
      send(deltaOf({ role: assistantRole, content: '' }));
      const generating = generate((content) => {
        send(deltaOf({ content }));
        queueMicrotask(() => resolve(response));
      });
      generating.then(() => resolve(response), reject);
      const generated = await generating;
      send(deltaOf({}, finishReasonOf(generated)));
      if (streamsUsage) send({ ...chunk, choices: [], usage: usageOf(generated) });
      send('[DONE]');
    };
    const response = streamEvents(write, chatErrorResponse);
  });
}

function finishReasonOf({ isEnded }: GeneratedText): string {
  return isEnded ? 'stop' : 'length';
}

function usageOf({ givenTokens, sparedTokens, tokens }: GeneratedText): object {
  return {
    prompt_tokens: givenTokens,
    completion_tokens: tokens,
    total_tokens: givenTokens + tokens,
    prompt_tokens_details: { cached_tokens: sparedTokens },
  };
}
