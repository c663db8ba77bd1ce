// Reads the namespaces that an operator watches from its Deployment. Used by operators and the CLI.

/** The variable that lists the namespaces, comma-separated. If it is unset, the operator watches all namespaces. */
export const onlyNamespaces = 'THAW_ONLY_NAMESPACE';

/** The label by which operators are found, whose value is `managerName`. */
export const nameLabel = 'app.kubernetes.io/name';

export interface OperatorPods {
  readonly metadata: { readonly namespace?: string };
  readonly spec: {
    readonly template?: {
      readonly spec: { readonly containers: readonly { readonly env?: readonly Variable[] }[] };
    };
  };
}

interface Variable {
  readonly name: string;
  readonly value?: string;
}

/** The namespaces in the variable's value; null where it names none. */
export function servedNamespaces(value = ''): readonly string[] | null {
  const names = value.split(',').flatMap((name) => name.trim() || []);
  return names.length > 0 ? [...new Set(names)] : null;
}

/** The namespaces that an operator watches; null for all. A downward API value means the operator's own namespace. */
export function watchedNamespacesOf({ metadata, spec }: OperatorPods): readonly string[] | null {
  const variables = spec.template?.spec.containers.flatMap(({ env = [] }) => env) ?? [];
  const variable = variables.find(({ name }) => name === onlyNamespaces);
  return variable ? servedNamespaces(variable.value ?? metadata.namespace ?? 'default') : null;
}
