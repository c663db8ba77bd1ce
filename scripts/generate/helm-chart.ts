// Generates the Helm chart from the kustomize manifests. Fields that values.yaml configures become template
// expressions, which are not valid YAML and are therefore held as «…» placeholders until serialization.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { onlyNamespaces } from '@thaw/cluster/watched-namespaces.ts';
import { type Document, parse, parseAllDocuments, stringify } from 'yaml';
import { chartValues, valuePath } from './helm-values.ts';

type Path = readonly (string | number)[];

const chart = 'deploy/helm/thaw';
const head = (sources: string): string => `# Generated from ${sources} by \`npm run generate\`. Do not edit.\n`;
const podSpec = ['spec', 'template', 'spec'];
const container = [...podSpec, 'containers', 0];

/** Template expressions by placeholder name. Any other name is looked up in `.Values`. */
const expressions: Readonly<Record<string, string>> = {
  namespace: '.Release.Namespace | quote',
  binding: `eq .Release.Namespace "thaw-system" | ternary "thaw-operator" (printf "thaw-operator-%s" .Release.Namespace)`,
  image: `required "image is empty; 'thaw k8s images push REGISTRY' writes a values file that sets it" .Values.image | quote`,
  trainerImage: `required "trainerImage is empty; 'thaw k8s images push REGISTRY' writes a values file that sets it" .Values.trainerImage | quote`,
  bindingInEach: 'printf "thaw-operator-of-%s" .Release.Namespace',
  each: '. | quote',
  namespaces: 'join "," .Values.namespaces | quote',
  architecture: 'get (.Values.nodeSelector | default dict) "kubernetes.io/arch" | quote',
  replicas: '.Values.replicas',
  imagePullSecrets: 'include "thaw.secretNames" . | quote',
};

/** The ConfigMap stores the names comma-separated. */
const secretNames =
  '{{- define "thaw.secretNames" }}{{ range $i, $one := .Values.imagePullSecrets }}{{ if $i }},{{ end }}{{ $one.name }}{{ end }}{{ end }}\n';

/** Returns the chart's files, keyed by path from the repository root. */
export async function helmChart(
  root: string,
  generated: ReadonlyMap<string, string> = new Map(),
): Promise<[string, string][]> {
  const read = async (name: string): Promise<string> =>
    generated.get(`deploy/k8s/${name}`) ?? readFile(path.join(root, 'deploy', 'k8s', name), 'utf8');
  const settings = parse(await read('operator/kustomization.yaml')) as Kustomization;
  const { version, description } = JSON.parse(await readFile(path.join(root, 'package.json'), 'utf8')) as Package;
  const about = { apiVersion: 'v2', name: 'thaw', description, type: 'application', version, appVersion: version };
  const files = ['finetunejobs.crd.yaml', 'finetunesweeps.crd.yaml', 'access.yaml'];
  const manifests = await Promise.all(files.map((name) => read(`cluster/${name}`)));
  const clusterObjects = parseAllDocuments(manifests.join('---\n'));
  for (const document of clusterObjects)
    document.setIn(['metadata', 'annotations'], { 'helm.sh/resource-policy': 'keep' });
  const operator = parseAllDocuments(await read('operator/operator.yaml'));
  const deployment = operator[0] as Document;
  const everywhere = parseAllDocuments(await read('base/access.yaml'));
  const budget = parseAllDocuments(await read('overlays/production/disruption.yaml'));
  const inOne = parseAllDocuments(await read('overlays/namespaced/access.yaml'));
  const access = [...parseAllDocuments(await read('operator/access.yaml')), settingsOf(settings)];
  const values = chartValues(literalsOf(settings), {
    resources: deployment.getIn([...container, 'resources']),
    podSecurityContext: deployment.getIn([...podSpec, 'securityContext']),
    tolerations: deployment.getIn([...podSpec, 'tolerations']),
  });
  fill(deployment, parse(await read('overlays/namespaced/kustomization.yaml')) as Kustomization);
  for (const binding of everywhere) binding.setIn(['metadata', 'name'], '«binding»');
  for (const document of [...access, ...operator, ...inOne, ...budget])
    document.setIn(['metadata', 'namespace'], '«namespace»');
  for (const document of [...access, ...inOne, ...everywhere]) setSubjectNamespaces(document);
  const rights = `{{- if .Values.onlyNamespace }}\n${textOf(inOne)}{{- else if .Values.namespaces }}\n${forEachNamespace(inOne)}{{- else }}\n${textOf(everywhere)}{{- end }}\n`;
  const whenMany = `{{- if gt (int .Values.replicas) 1 }}\n${textOf(budget)}{{- end }}\n`;
  const texts = {
    'Chart.yaml': head('package.json') + stringify(about),
    'values.yaml': head('deploy/k8s') + values,
    'templates/cluster.yaml': `${head('deploy/k8s/cluster')}{{- if .Values.cluster }}\n${textOf(clusterObjects)}{{- end }}\n`,
    'templates/operator.yaml': `${head('deploy/k8s')}${secretNames}${textOf([...access, ...operator])}${rights}${whenMany}`,
    'templates/NOTES.txt': notes,
  };
  return Object.entries(texts).map(([name, text]) => [`${chart}/${name}`, text]);
}

interface Package {
  readonly version: string;
  readonly description: string;
}

interface Kustomization {
  readonly configMapGenerator?: readonly { readonly name: string; readonly literals: readonly string[] }[];
  readonly patches?: readonly { readonly patch: string }[];
}

function literalsOf({ configMapGenerator = [] }: Kustomization): Readonly<Record<string, string>> {
  const pairs = configMapGenerator.flatMap(({ literals }) =>
    literals.map((literal) => literal.split(/=(.*)/s).slice(0, 2)),
  );
  return Object.fromEntries(pairs);
}

/** The ConfigMap that kustomize would generate. */
function settingsOf(settings: Kustomization): Document {
  const data = Object.fromEntries(Object.keys(literalsOf(settings)).map((key) => [key, `«${valuePath(key)}»`]));
  const name = settings.configMapGenerator?.[0]?.name;
  return parseAllDocuments(stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data }))[0] as Document;
}

function fill(deployment: Document, { patches = [] }: Kustomization): void {
  const [onlyNamespace] = patches.flatMap(({ patch }) => parse(patch) as { readonly value: unknown }[]);
  const set = (fieldPath: Path, value: unknown): void => deployment.setIn(fieldPath, value);
  set(['spec', 'replicas'], '«replicas»');
  set([...container, 'image'], '«image»');
  set([...container, 'resources'], '«with resources»');
  const listed = { name: onlyNamespaces, value: '«namespaces»' };
  for (const item of ['«if onlyNamespace»', onlyNamespace?.value, '«else if namespaces»', listed, '«end»'])
    deployment.addIn([...container, 'env'], item);
  const podFields = ['imagePullSecrets', 'nodeSelector', 'tolerations', 'affinity', 'priorityClassName'];
  set([...podSpec, 'securityContext'], '«with podSecurityContext»');
  for (const field of podFields) set([...podSpec, field], `«with ${field}»`);
}

/** Repeats the bindings for each listed namespace. Inside `range`, the release is `$.Release`. */
function forEachNamespace(bindings: readonly Document[]): string {
  const copies = bindings.map((binding) => binding.clone());
  for (const copy of copies) copy.set('metadata', { name: '«bindingInEach»', namespace: '«each»' });
  return `{{- range .Values.namespaces }}\n${textOf(copies).replaceAll(' .Release.', ' $.Release.')}{{- end }}\n`;
}

function setSubjectNamespaces(document: Document): void {
  const { subjects = [] } = document.toJS() as { readonly subjects?: readonly { readonly kind: string }[] };
  for (const [index, { kind }] of subjects.entries()) {
    if (kind === 'ServiceAccount') document.setIn(['subjects', index, 'namespace'], '«namespace»');
  }
}

function textOf(documents: readonly Document[]): string {
  return documents
    .map((document) => `---\n${document.toString({ lineWidth: 0, directives: false, flowCollectionPadding: false })}`)
    .join('')
    .replace(/^( *)(\w+): «with (\w+)»\n/gm, (_line, space: string, key: string, value: string) => {
      const inner = space.length + 2;
      return `${space}{{- with .Values.${value} }}\n${space}${key}: {{- toYaml . | nindent ${inner} }}\n${space}{{- end }}\n`;
    })
    .replace(/^( *)- «(if|else if) (\w+)»\n/gm, '$1{{- $2 .Values.$3 }}\n')
    .replace(/^( *)- «end»\n/gm, '$1{{- end }}\n')
    .replace(/«([\w.]+)»/g, (_whole, name: string) => `{{ ${expressions[name] ?? `.Values.${name} | quote`} }}`);
}

const notes = `The operator starts in {{ .Release.Namespace }}. Next: kubectl apply -f JOB.yaml, or thaw run JOB.yaml --kube.
{{- if ne .Release.Namespace "thaw-system" }}
thaw commands that start a pod look up its image in thaw-system and in the job's namespace. If the operator is in neither, pass --image {{ .Values.image }}.
{{- end }}
`;
