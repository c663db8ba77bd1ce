// The parts that the FineTuneJob and FineTuneSweep CRDs have in common.

import { apiVersion } from '@thaw/job/schema/job.ts';
import { stringify } from 'yaml';
import type { StructuralSchema } from './structural-schema.ts';

const [group = '', version = ''] = apiVersion.split('/');

export interface ResourceKind {
  readonly kind: string;
  readonly shortName: string;
  readonly description: string;
  /** Length of the longest name that an object may have. */
  readonly nameLengthMax: number;
  readonly printedColumns: readonly { readonly name: string; readonly jsonPath: string }[];
  readonly spec: StructuralSchema;
  readonly status: StructuralSchema;
  /** The scale subresource for `kubectl scale`; absent if the resource cannot be scaled. */
  readonly scale?: object;
}

/** Kubernetes allows constraints on metadata only for the name. */
function schemaOf({ kind, description, nameLengthMax, spec, status }: ResourceKind): StructuralSchema {
  const name = { type: 'string', maxLength: nameLengthMax, pattern: '^[a-z]([-a-z0-9]*[a-z0-9])?$' } as const;
  return {
    type: 'object',
    description,
    required: ['spec'],
    properties: {
      apiVersion: { type: 'string', description: `Always ${apiVersion}.` },
      kind: { type: 'string', description: `Always ${kind}.` },
      metadata: { type: 'object', properties: { name } },
      spec,
      status,
    },
  };
}

export function resourceDefinition(resource: ResourceKind) {
  const { kind, shortName, printedColumns, scale } = resource;
  const singular = kind.toLowerCase();
  const plural = `${singular}s`;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, listKind: `${kind}List`, plural, singular, shortNames: [shortName] },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          additionalPrinterColumns: printedColumns,
          subresources: { status: {}, ...(scale && { scale }) },
          schema: { openAPIV3Schema: schemaOf(resource) },
        },
      ],
    },
  };
}

/** The text of a file in deploy/k8s/cluster. `source`: the path of its schema. */
export function definitionYaml(resource: ResourceKind, source: string): string {
  const head = `# Generated from ${source} by \`npm run generate\`. Do not edit.\n`;
  return head + stringify(resourceDefinition(resource), { lineWidth: 0, aliasDuplicateObjects: false });
}
