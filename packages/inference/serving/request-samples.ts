// Extracts samples from a request to `thaw serve`: a raw file, a form with several files, or JSON with texts or
// questions.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { joinQuestion } from '@thaw/tasks/modalities/texts/question-text.ts';
import { labelRulesOf, modalityOf } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';
import { type RequestBody, readBody, type SentFile } from './request-body.ts';

/** A sample in a request. Its name defaults to "sample". */
export interface SentSample extends SentFile {
  /** Confidence threshold; absent for the default. */
  readonly score?: number;
}

/** A sample that was received into a temporary file. */
export interface SpooledSample extends Omit<SentSample, 'bytes'> {
  readonly file: string;
}

export interface SentSamples {
  readonly samples: readonly SentSample[];
  /** Whether the response is an array. */
  readonly isList: boolean;
}

export interface ModelInputKind {
  readonly task: TaskName;
  /** Whether the model takes text pairs. */
  readonly hasPairs?: boolean;
}

/** Maximum samples per request, so that one request cannot starve the others. */
export const samplesMax = 256;

const textSchema = z.strictObject({ text: z.string() });
/** Text pairs use the field names of transformers' pipelines. */
const pairSchema = z.strictObject({ text: z.string(), text_pair: z.string() });
const questionSchema = z.strictObject({ question: z.string().min(1), context: z.string() });

/** Throws DataInvalid for a body that holds no sample of the task. */
export async function samplesOf(body: Uint8Array, contentType: string, model: ModelInputKind): Promise<SentSamples> {
  const found = await read(body, contentType, model);
  const { length } = found.samples;
  if (length === 0) throw new ThawError('DataInvalid', `found no file in the form; expected ${expectedBody(model)}`);
  if (length <= samplesMax) return found;
  throw new ThawError('DataInvalid', `found ${length} samples; expected at most ${samplesMax} in a request`);
}

async function read(body: Uint8Array, contentType: string, model: ModelInputKind): Promise<SentSamples> {
  const sent = await readBody(body, contentType, expectedBody(model));
  if (sent.kind === 'json') return samplesFromJson(sent.value, model);
  if (sent.kind === 'form') return samplesFromForm(sent, model);
  if (body.length === 0) throw new ThawError('DataInvalid', `found an empty body; expected ${expectedBody(model)}`);
  if (labelRulesOf(model.task).textLayout === 'question')
    throw new ThawError('DataInvalid', `found a raw file or plain text; expected ${expectedBody(model)}`);
  return { samples: [{ name: 'sample', bytes: sent.bytes }], isList: false };
}

/** Describes the request body that this task expects. */
export function expectedBody({ task, hasPairs }: ModelInputKind): string {
  if (labelRulesOf(task).textLayout === 'question')
    return 'JSON: {"question": "…", "context": "…"}, or an array of them';
  const { noun, canBeInline } = modalityOf(task);
  const fields = hasPairs ? '{"text": "…", "text_pair": "…"}' : '{"text": "…"}';
  const json = canBeInline ? `, or JSON: ${fields}, or an array of them` : '';
  return `the bytes of one ${noun}, or a multipart form with several files${json}`;
}

/** Files always get an array response. A single text field is treated like a single JSON object. */
function samplesFromForm(
  { fields, files }: Extract<RequestBody, { kind: 'form' }>,
  model: ModelInputKind,
): SentSamples {
  const { task } = model;
  const names = [...new Set(fields.map(([name]) => name))];
  const isText = modalityOf(task).canBeInline === true && (files.length === 0 || names.includes('text'));
  const found = `found a form${fieldsOf(Object.fromEntries(fields))}`;
  if (files.length > 0 && (isText || labelRulesOf(task).textLayout === 'question'))
    throw new ThawError('DataInvalid', `${found} and files; expected ${expectedBody(model)}`);
  if (!isText || fields.length === 0) return { samples: files, isList: true };
  const isList = names.length === 1 && fields.length > 1;
  if (!isList && names.length < fields.length)
    throw new ThawError('DataInvalid', `${found}, some of them repeated; expected ${expectedBody(model)}`);
  const value = isList ? fields.map((field) => Object.fromEntries([field])) : Object.fromEntries(fields);
  return samplesFromJson(value, model, 'a form');
}

function samplesFromJson(value: unknown, model: ModelInputKind, what = 'unexpected JSON'): SentSamples {
  const isList = Array.isArray(value);
  const samples = (isList ? value : [value]).map((one, i) => {
    const text = textOf(one, model);
    if (text === null)
      throw new ThawError('DataInvalid', `found ${what}${fieldsOf(one)}; expected ${expectedBody(model)}`);
    return { name: isList ? String(i) : 'sample', bytes: Buffer.from(text) };
  });
  return { samples, isList };
}

/** Lists the field names of an invalid sample for an error message. */
function fieldsOf(value: unknown): string {
  const names = value === null || typeof value !== 'object' || Array.isArray(value) ? [] : Object.keys(value);
  return names.length === 0 ? '' : ` with the fields ${names.slice(0, 5).join(', ')}`;
}

function textOf(value: unknown, { task, hasPairs }: ModelInputKind): string | null {
  if (labelRulesOf(task).textLayout === 'question') {
    const { data } = questionSchema.safeParse(value);
    return data ? joinQuestion(data.question, data.context) : null;
  }
  if (!modalityOf(task).canBeInline) return null;
  if (hasPairs) {
    const { data } = pairSchema.safeParse(value);
    return data ? joinQuestion(data.text, data.text_pair) : null;
  }
  return textSchema.safeParse(value).data?.text ?? null;
}
