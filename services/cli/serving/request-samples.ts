// What people send to `thaw serve`, as samples: a file as it is, a form with several, or JSON with texts and questions.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { joinQuestion } from '@thaw/common/modalities/texts/question-text.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { z } from 'zod';
import { readBody, type SentBody, type SentFile } from './sent-body.ts';

/** One of them; its name is "sample" where the sender gave it none. */
export interface SentSample extends SentFile {
  /** The lowest score of what is reported of it; absent for the usual one. */
  readonly score?: number;
}

export interface SentSamples {
  readonly samples: readonly SentSample[];
  /** The answer is a list too. */
  readonly isList: boolean;
}

export interface AskedModel {
  readonly task: TaskName;
  /** Whether it judges two texts together. */
  readonly hasPairs?: boolean;
}

/** A request with more is refused: others wait. */
export const samplesMax = 256;

const textSchema = z.strictObject({ text: z.string() });
/** Two texts have the names that transformers' pipelines give them. */
const pairSchema = z.strictObject({ text: z.string(), text_pair: z.string() });
const questionSchema = z.strictObject({ question: z.string().min(1), context: z.string() });

/** Throws DataInvalid for a body that holds no sample of the task. */
export async function samplesOf(body: Uint8Array, contentType: string, asked: AskedModel): Promise<SentSamples> {
  const found = await read(body, contentType, asked);
  const { length } = found.samples;
  if (length === 0) throw new ThawError('DataInvalid', `found no file in the form; expected ${wanted(asked)}`);
  if (length <= samplesMax) return found;
  throw new ThawError('DataInvalid', `found ${length} samples; expected at most ${samplesMax} in a request`);
}

async function read(body: Uint8Array, contentType: string, asked: AskedModel): Promise<SentSamples> {
  const sent = await readBody(body, contentType, wanted(asked));
  if (sent.kind === 'json') return ofJson(sent.value, asked);
  if (sent.kind === 'form') return ofForm(sent, asked);
  if (body.length === 0) throw new ThawError('DataInvalid', `found an empty body; expected ${wanted(asked)}`);
  if (objectiveOf(asked.task).labels === 'answers')
    throw new ThawError('DataInvalid', `found a file or a text alone; expected ${wanted(asked)}`);
  return { samples: [{ name: 'sample', bytes: sent.bytes }], isList: false };
}

/** What a request of this task holds, in words. */
export function wanted({ task, hasPairs }: AskedModel): string {
  if (objectiveOf(task).labels === 'answers') return 'JSON: {"question": "…", "context": "…"}, or a list of them';
  const { noun, standsInLists } = modalityOf(task);
  const fields = hasPairs ? '{"text": "…", "text_pair": "…"}' : '{"text": "…"}';
  const json = standsInLists ? `, or JSON: ${fields}, or a list of them` : '';
  return `the bytes of a ${noun}, or a form with several as files${json}`;
}

/** Files are answered by a list, as many as there are; a text alone as JSON with one is. */
function ofForm({ fields, files }: Extract<SentBody, { kind: 'form' }>, asked: AskedModel): SentSamples {
  const { task } = asked;
  const names = [...new Set(fields.map(([name]) => name))];
  const isText = modalityOf(task).standsInLists === true && (files.length === 0 || names.includes('text'));
  const found = `found a form${fieldsOf(Object.fromEntries(fields))}`;
  if (files.length > 0 && (isText || objectiveOf(task).labels === 'answers'))
    throw new ThawError('DataInvalid', `${found} and files; expected ${wanted(asked)}`);
  if (!isText || fields.length === 0) return { samples: files, isList: true };
  const isList = names.length === 1 && fields.length > 1;
  if (!isList && names.length < fields.length)
    throw new ThawError('DataInvalid', `${found}, some of them several times; expected ${wanted(asked)}`);
  const value = isList ? fields.map((field) => Object.fromEntries([field])) : Object.fromEntries(fields);
  return ofJson(value, asked, 'a form');
}

function ofJson(value: unknown, asked: AskedModel, what = 'other JSON'): SentSamples {
  const isList = Array.isArray(value);
  const samples = (isList ? value : [value]).map((one, i) => {
    const text = textOf(one, asked);
    if (text === null) throw new ThawError('DataInvalid', `found ${what}${fieldsOf(one)}; expected ${wanted(asked)}`);
    return { name: isList ? String(i) : 'sample', bytes: Buffer.from(text) };
  });
  return { samples, isList };
}

/** The names of what was sent in place of a sample. */
function fieldsOf(value: unknown): string {
  const names = value === null || typeof value !== 'object' || Array.isArray(value) ? [] : Object.keys(value);
  return names.length === 0 ? '' : ` with the fields ${names.slice(0, 5).join(', ')}`;
}

function textOf(value: unknown, { task, hasPairs }: AskedModel): string | null {
  if (objectiveOf(task).labels === 'answers') {
    const { data } = questionSchema.safeParse(value);
    return data ? joinQuestion(data.question, data.context) : null;
  }
  if (!modalityOf(task).standsInLists) return null;
  if (hasPairs) {
    const { data } = pairSchema.safeParse(value);
    return data ? joinQuestion(data.text, data.text_pair) : null;
  }
  return textSchema.safeParse(value).data?.text ?? null;
}
