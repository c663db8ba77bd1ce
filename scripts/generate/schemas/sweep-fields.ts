// The fields of a sweep's `spec` as list items for the manual: name, default and meaning.

import type { JsonSchema } from '@thaw/job/schema/json-schema.ts';
import { sweepSchema } from '@thaw/sweep/schema.ts';
import { z } from 'zod';

export function sweepFields(): string[] {
  const { job, ...others } = sweepSchema.shape.spec.shape;
  const schema = z.toJSONSchema(z.strictObject(others), { io: 'input', target: 'draft-7', reused: 'inline' });
  const { properties = {}, required = [] } = schema as JsonSchema;
  return Object.entries({ job: { description: job.description }, ...properties }).map(([name, field]) => {
    const isRequired = name === 'job' || required.includes(name);
    const preset = 'default' in field ? ` (default \`${JSON.stringify(field.default)}\`)` : '';
    return `- \`${name}\`${isRequired ? ' (**required**)' : preset}: ${field.description}\n`;
  });
}
