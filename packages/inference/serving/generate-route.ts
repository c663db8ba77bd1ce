// POST /generate: generates text from a prompt, returned as in `thaw generate --json` or streamed as server-sent
// events.

import type { IncomingMessage } from 'node:http';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { defaultSampling } from '@thaw/engine/text-generation/sample-token.ts';
import { z } from 'zod';
import { type GenerationQueue, requireCapacity } from './generation-queue.ts';
import { errorResponse, type SendEvent, streamEvents } from './http-responses.ts';
import type { Route } from './model-server.ts';
import { type RequestBody, readBody } from './request-body.ts';
import { createBodies } from './uploads.ts';

/** Maximum size of a request body. Only a few thousand characters fit in a model's context. */
const bodyBytesMax = 2 ** 20;
const tokensMax = 4096;

const wanted = 'JSON: {"text": "…"} with optional tokens, temperature, topP, seed and stream; or plain text';

const requestSchema = z.strictObject({
  text: z.string(),
  tokens: z.int().min(1).max(tokensMax).default(100),
  temperature: z.number().min(0).max(100).default(defaultSampling.temperature),
  topP: z.number().positive().max(1).default(defaultSampling.topP),
  seed: z.int().min(0).max(999_999_999).default(1),
  /** Whether to stream the output. */
  stream: z.boolean().optional(),
});
type GenerateRequest = z.infer<typeof requestSchema>;

export type Generate = (onText: (text: string) => void) => ReturnType<GenerationQueue['write']>;

export function generateRoute(queue: GenerationQueue): Route {
  const bodies = createBodies(bodyBytesMax, "only the end of a long prompt fits in the model's context");
  return {
    path: '/generate',
    wanted,
    waiting: queue.waiting,
    unhealthy: queue.unhealthy,
    close: queue.close,
    async serve(request, signal) {
      requireCapacity(queue);
      const { stream, ...generation } = await bodies.read(request, (body) =>
        requestOf(body, request.headers['content-type'] ?? ''),
      );
      const generate: Generate = (onText) => queue.write(generation, { onText, signal });
      if (stream ?? acceptsEvents(request)) return streamEvents((send) => sendEvents(generate, send), errorResponse);
      const { text, tokens, isEnded: ended, seconds } = await generate(() => undefined);
      return { status: 200, body: { prompt: generation.text, text, tokens, ended, seconds }, samples: 1 };
    },
  };
}

function acceptsEvents({ headers: { accept = '' } }: IncomingMessage): boolean {
  return accept.includes('text/event-stream');
}

/** Throws DataInvalid. */
async function requestOf(body: Uint8Array, contentType: string): Promise<GenerateRequest> {
  const { data, error } = requestSchema.safeParse(requestFields(await readBody(body, contentType, wanted)));
  if (data) return data;
  const [issue] = error.issues;
  const field = issue?.path.join('.') || 'the request';
  throw new ThawError('DataInvalid', `${field}: ${issue?.message}; expected ${wanted}`);
}

function requestFields(sent: RequestBody): unknown {
  if (sent.kind === 'json') return sent.value;
  if (sent.kind === 'form')
    return Object.fromEntries(sent.fields.map(([name, value]) => [name, parseField(name, value)]));
  const text = decodeText(sent.bytes);
  if (typeof text === 'string' && text !== '') return { text };
  const found = typeof text === 'string' ? 'an empty body' : text.found;
  throw new ThawError('DataInvalid', `found ${found}; expected ${wanted}`);
}

/** Converts a form field from its string value. */
function parseField(name: string, value: string): unknown {
  if (name === 'text') return value;
  return name === 'stream' ? value === 'true' : Number(value);
}

/** Sends `text` for each chunk, then `tokens`, `ended` and `seconds`. */
async function sendEvents(generate: Generate, send: SendEvent): Promise<void> {
  const { tokens, isEnded: ended, seconds } = await generate((text) => send({ text }));
  send({ tokens, ended, seconds });
}
