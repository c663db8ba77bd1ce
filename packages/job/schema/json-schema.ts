// Converts the job schema to JSON Schema, for editor completion and validation, the CRD and the reference page. The
// output depends only on the zod schema.

import { z } from 'zod';
import { jobSchema } from './job.ts';

/** A JSON Schema with the keywords that the job schema uses. */
export interface JsonSchema {
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean';
  readonly description?: string;
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | JsonSchema;
  readonly propertyNames?: JsonSchema;
  readonly minProperties?: number;
  readonly maxProperties?: number;
  readonly items?: JsonSchema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: number;
  readonly exclusiveMaximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: string;
  /** Set for an integer-or-string value, such as a Kubernetes quantity. */
  readonly anyOf?: readonly JsonSchema[];
}

/** The schema of the job file as people write it: fields with a default are not required. */
export function jobJsonSchema(): JsonSchema {
  const { $schema: _dialect, ...schema } = z.toJSONSchema(jobSchema, {
    io: 'input',
    target: 'draft-7',
    reused: 'inline',
  });
  return schema as JsonSchema;
}

/** The schema as a standalone draft 7 document, which editors' YAML plugins support. */
export function editorSchema(): string {
  const head = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Thaw FineTuneJob',
    description: 'A Thaw fine-tuning job, version v1alpha1.',
  };
  return `${JSON.stringify({ ...head, ...jobJsonSchema() }, null, 2)}\n`;
}

/** Whether an object is a one-of: exactly one of its keys must be set. */
export function isChoice({ minProperties, maxProperties }: JsonSchema): boolean {
  return minProperties === 1 && maxProperties === 1;
}
