// Rejects, by name, each value that the schema accepts but Thaw does not implement, so that none is silently ignored.

import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import type { Problem } from '@thaw/common/schema/problem.ts';
import type { JobFile } from './schema/job.ts';

export function notSupported({ spec }: JobFile): Problem[] {
  const { data, output } = spec;
  const problems: Problem[] = [];
  const refuse = (condition: boolean, path: string, what: string): void => {
    if (condition) problems.push({ path: ['spec', ...path.split('.')], message: `${what} is not supported yet` });
  };
  const isRemoteOrBuiltin = (source: string): boolean => /^(builtin|hf|s3|gs|az|https?):/.test(source);
  refuse(/^(builtin|hf):/.test(data.source), 'data.source', `source ${data.source}`);
  const { folders } = data.split;
  const isInBucket = isBucketSource(data.source);
  const hasFoldersWithRemoteSource = folders !== undefined && !isInBucket && isRemoteOrBuiltin(data.source);
  refuse(hasFoldersWithRemoteSource, 'data.split.folders', `folders with source ${data.source}`);
  for (const [set, source] of Object.entries(folders ?? {}))
    refuse(
      isInBucket ? !isBucketSource(source) : isRemoteOrBuiltin(source),
      `data.split.folders.${set}`,
      isInBucket ? `source ${source} outside the bucket` : `source ${source}`,
    );
  const { format } = data;
  refuse(format === 'kinetics', 'data.format', `format ${format}`);
  refuse(output.uri !== undefined && !output.uri.startsWith('file:'), 'output.uri', `output ${output.uri}`);
  refuse(
    output.modelUri !== undefined && spec.repeat !== undefined,
    'output.modelUri',
    'a bucket for the model of a recurring job',
  );
  const { retention } = spec;
  refuse(
    retention !== undefined && isRemoteOrBuiltin(retention.source),
    'retention.source',
    `source ${retention?.source}`,
  );
  return problems;
}
