// OpenAI-compatible endpoints for chat models: POST /v1/chat/completions and GET /v1/models.

import { randomInt, randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { assistantRole } from '@thaw/tasks/modalities/texts/conversation.ts';
import type { GeneratedText } from '../../process/messages.ts';
import { type GenerationQueue, requireCapacity } from '../generation-queue.ts';
import { createBodies, type HttpResponse, openEvents, sendJson } from '../http-responses.ts';
import type { Endpoint } from '../model-server.ts';
import { readBody } from '../request-body.ts';
import { chatErrorResponse } from './chat-errors.ts';
import { type ChatRequest, parseChatRequest, wanted } from './chat-request.ts';

/** Maximum size of a request body. */
const bodyBytesMax = 2 ** 20;

const secondsNow = (): number => Math.floor(Date.now() / 1000);

/** `name` is the model's name. */
export function chatEndpoints(queue: GenerationQueue, name: string): Endpoint[] {
  const bodies = createBodies(bodyBytesMax, "the conversation exceeds the model's context length");
  const model = { id: name, object: 'model', created: secondsNow(), owned_by: 'thaw' };
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<HttpResponse> => {
    requireCapacity(queue);
    const chatRequest = await bodies.read(request, requestOf);
    const { turns: text, tokens, temperature, topP, stops, seed = randomInt(2 ** 32) } = chatRequest;
    const disconnect = new AbortController();
    response.once('close', () => disconnect.abort());
    const generate: Generate = (onText) =>
      queue.write({ text, tokens, temperature, topP, stops, seed }, { onText, signal: disconnect.signal });
    const head = { id: `chatcmpl-${randomUUID()}`, created: secondsNow(), model: name };
    if (chatRequest.isStreamed) return sendChunks(response, generate, { head, streamsUsage: chatRequest.streamsUsage });
    const generated = await generate(() => undefined);
    const message = { role: assistantRole, content: generated.text, refusal: null };
    const choices = [{ index: 0, message, logprobs: null, finish_reason: finishReasonOf(generated) }];
    const body = { ...head, object: 'chat.completion', choices, usage: usageOf(generated) };
    return sendReply(response, { status: 200, body, samples: 1 });
  };
  const staticEndpoint = (path: string, body: object): Endpoint => ({
    path,
    serve: async (_request, response) => sendReply(response, { status: 200, body }),
  });
  return [
    { path: '/v1/chat/completions', wanted, serve },
    staticEndpoint('/v1/models', { object: 'list', data: [model] }),
    staticEndpoint(`/v1/models/${encodeURIComponent(name)}`, model),
  ];
}

type Generate = (onText: (text: string) => void) => Promise<GeneratedText>;

async function requestOf(body: Uint8Array): Promise<ChatRequest> {
  const found = await readBody(body, 'application/json', wanted);
  if (found.kind === 'json') return parseChatRequest(found.value);
  throw new ThawError('DataInvalid', `found a ${found.kind}; expected ${wanted}`);
}

function sendReply(response: ServerResponse, reply: HttpResponse): HttpResponse {
  sendJson(response, reply);
  return reply;
}

/** Opens the stream only at the first chunk, so that a rejected conversation still gets an HTTP error status. */
async function sendChunks(
  response: ServerResponse,
  generate: Generate,
  { head, streamsUsage }: { readonly head: object; readonly streamsUsage: boolean },
): Promise<HttpResponse> {
  const chunk = { ...head, object: 'chat.completion.chunk', ...(streamsUsage && { usage: null }) };
  let send: ReturnType<typeof openEvents> | undefined;
  const sendDelta = (delta: object, finish: string | null = null): void => {
    if (!send) {
      send = openEvents(response);
      sendDelta({ role: assistantRole, content: '' });
    }
    send({ ...chunk, choices: [{ index: 0, delta, logprobs: null, finish_reason: finish }] });
  };
  try {
    const generated = await generate((content) => sendDelta({ content }));
    sendDelta({}, finishReasonOf(generated));
    if (streamsUsage) send?.({ ...chunk, choices: [], usage: usageOf(generated) });
    response.end('data: [DONE]\n\n');
    return { status: 200, body: null, samples: 1 };
  } catch (thrown) {
    if (!send) throw thrown;
    const refusal = chatErrorResponse(toThawError(thrown));
    send(refusal.body);
    response.end();
    return refusal;
  }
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
