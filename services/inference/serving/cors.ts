// CORS: response headers and OPTIONS preflight handling. Only origins that the user has listed are allowed.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { type HttpResponse, headers, sendJson } from './http-responses.ts';

/** Sets the CORS headers if the request's origin is in `allowed`; "*" allows all. */
export function setCorsHeaders(
  { headers: requestHeaders }: IncomingMessage,
  response: ServerResponse,
  allowed: readonly string[],
) {
  if (allowed.length === 0) return;
  response.setHeader('vary', 'Origin');
  if (!isAllowed(requestHeaders.origin, allowed)) return;
  response.setHeader('access-control-allow-origin', requestHeaders.origin ?? '*');
  response.setHeader('access-control-expose-headers', 'Retry-After');
}

export function isPreflight({ method, headers: requestHeaders }: IncomingMessage): boolean {
  return (
    method === 'OPTIONS' &&
    requestHeaders.origin !== undefined &&
    requestHeaders['access-control-request-method'] !== undefined
  );
}

/** How long browsers may cache a preflight response. */
const maxAgeSeconds = 600;

export function handlePreflight(request: IncomingMessage, response: ServerResponse, allowed: readonly string[]): void {
  const { origin = '', 'access-control-request-headers': requestedHeaders } = request.headers;
  if (!isAllowed(origin, allowed)) {
    sendJson(response, forbiddenOrigin(origin));
    return;
  }
  response.writeHead(204, {
    ...headers,
    'access-control-allow-methods': 'GET, POST',
    ...(requestedHeaders !== undefined && { 'access-control-allow-headers': requestedHeaders }),
    'access-control-max-age': String(maxAgeSeconds),
  });
  response.end();
}

function isAllowed(origin: string | undefined, allowed: readonly string[]): boolean {
  return allowed.includes('*') || (origin !== undefined && allowed.includes(origin));
}

function forbiddenOrigin(origin: string): HttpResponse {
  const remedy = `allow it with \`thaw serve … --allow-origin ${origin}\``;
  return { status: 403, body: { error: `the origin ${origin} is not allowed (CORS); ${remedy}` } };
}
