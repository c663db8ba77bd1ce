// The commands of the manual for Kubernetes, in an order in which one reader could type them all.

import { cluster } from './cluster-folders.ts';
import type { Scene, Step } from './play.ts';

const pulled = /from registry\.example\.com\/team\/thaw@sha256:/;
const served = 'kubectl rollout status deploy/photos-serve --timeout=5m';

const firstJob: readonly Step[] = [
  { command: 'thaw k8s images build', says: /^localhost\/thaw-trainer:dev$/m },
  {
    command: 'thaw k8s images build && thaw k8s images push registry.example.com/team',
    shownBy: ['ls deploy/k8s/overlays/registry', /helm-values\.yaml\s+kustomization\.yaml/],
  },
  { command: 'thaw k8s install', says: pulled },
  // The test cluster has no internet access, so it follows the manual's air-gapped procedure.
  { command: 'kubectl apply -f examples/digits.yaml', first: 'thaw upload examples/digits.yaml', says: /created/ },
  { command: 'kubectl get ftj -w', says: /^digits +Training/m, endsAtCtrlC: 0 },
  {
    command: 'kubectl scale ftj/digits --replicas=4',
    shownBy: ["kubectl get ftj/digits -o 'jsonpath={.spec.trainers.replicas}'", /^4$/],
  },
  { command: 'kubectl wait --for=condition=Complete ftj/digits --timeout=1h' },
  { command: 'thaw results digits', leaves: ['out/digits/report.html'] },
  {
    command: 'kubectl delete ftj/digits && thaw results digits --delete',
    shownBy: ['thaw results', /no job outputs/],
  },
];

const ownData: readonly Step[] = [
  { command: 'thaw init photos', leaves: ['photos.yaml'] },
  { command: 'thaw upload photos.yaml' },
  { command: 'thaw run photos.yaml --kube', says: /accuracy/ },
  { command: 'thaw results photos', leaves: ['out/photos/report.html'] },
  { command: 'thaw serve photos --kube | kubectl apply -f -', shownBy: [served, /successfully rolled out/] },
  {
    command: 'kubectl rollout restart deploy/photos-serve',
    shownBy: [`${served} && kubectl rollout history deploy/photos-serve`, /^2 /m],
  },
  {
    command: 'kubectl port-forward svc/photos-serve 8080:80',
    says: /Forwarding from/,
    endsAtCtrlC: 0,
    shownBy: ['curl --data-binary @new.jpg http://127.0.0.1:8080/predict', /^{"label":"circle"/],
  },
  {
    command: 'kubectl create secret generic photos-serve --from-literal=token=$(openssl rand -hex 16)',
    says: /created/,
  },
];

const sweep: readonly Step[] = [
  { command: 'kubectl apply -f examples/digits-sweep.yaml', first: 'thaw upload tiny.yaml', says: /created/ },
  {
    command: 'kubectl get fts',
    first: 'kubectl wait --for=condition=Complete fts/digits-sweep --timeout=5m',
    says: /^digits-sweep .* 2\/2 .*accuracy/m,
  },
  { command: 'thaw results digits-sweep', shownBy: ['ls out/digits-sweep-?', /report\.html/] },
];

/** The test cluster cannot pull the images of Grafana and Prometheus, so their containers run a stub HTTP server. */
function withStandIn(name: string, port: number): string {
  const command = [
    'node',
    '-e',
    `http.createServer((_, to) => to.end("in the pod of ${name}")).listen(${port}, "127.0.0.1")`,
  ];
  const containers = [{ name, image: 'localhost/thaw:dev', command, args: null, readinessProbe: null }];
  return `kubectl -n thaw-system patch deploy/grafana --patch '${JSON.stringify({ spec: { template: { spec: { containers } } } })}'`;
}

const monitoring: readonly Step[] = [
  { command: 'kubectl apply -k deploy/k8s/components/monitoring', says: /deployment\.apps\/grafana / },
  {
    command: 'kubectl -n thaw-system rollout status deploy/grafana',
    first: `${withStandIn('prometheus', 9090)} && ${withStandIn('grafana', 3000)}`,
    says: /"grafana" successfully/,
  },
  {
    command: 'kubectl -n thaw-system port-forward svc/grafana 3000',
    says: /Forwarding from/,
    endsAtCtrlC: 0,
    shownBy: ['curl http://localhost:3000', /^in the pod of grafana$/],
  },
  {
    command: 'kubectl -n thaw-system label podmonitor/thaw prometheusrule/thaw release=NAME',
    first: [
      'kubectl apply -f monitors.yaml',
      'kubectl wait --for=condition=Established -f monitors.yaml',
      'kubectl apply -k deploy/k8s/components/prometheus-operator',
    ].join(' && '),
    shownBy: ['kubectl -n thaw-system get podmonitor,prometheusrule -l release=NAME -o name | wc -l', /^2$/m],
  },
  {
    command: 'kubectl taint node "$NODE" node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
    first: `printf 'apiVersion: v1\\nkind: Node\\nmetadata: {name: %s}' "$NODE" | kubectl create -f -`,
    says: /tainted/,
  },
];

const chart =
  'thaw deploy/helm/thaw --namespace thaw-system --create-namespace --values deploy/k8s/overlays/registry/helm-values.yaml';

const otherInstallations: readonly Step[] = [
  {
    command: 'thaw k8s install --for team-a,team-b',
    first: 'for team in team team-a team-b; do kubectl create namespace $team; done',
    says: /for team-a, team-b/,
  },
  { command: 'cp -r deploy/k8s/overlays/registry deploy/k8s/overlays/team' },
  { command: "sed -i 's#../../base#../namespaced#' deploy/k8s/overlays/team/kustomization.yaml" },
  { command: 'thaw k8s install --overlay deploy/k8s/overlays/team -n team', says: /runs in team, .*for team$/m },
  {
    command: `helm install ${chart}`,
    first: [
      "thaw k8s install --for '*'",
      'thaw k8s uninstall --overlay deploy/k8s/overlays/team -n team --jobs',
      'thaw k8s uninstall --jobs',
      'kubectl delete namespace thaw-system',
    ].join(' && '),
    shownBy: ['kubectl -n thaw-system rollout status deploy/thaw-operator --timeout=2m', /successfully rolled out/],
  },
  {
    command: 'thaw k8s install --overlay deploy/k8s/overlays/dev',
    first: `helm upgrade ${chart} && helm uninstall thaw --namespace thaw-system --wait`,
    says: /from localhost\/thaw:dev/,
  },
];

export const clusterScene: Scene = {
  name: 'the commands of the manual on a cluster',
  write: cluster,
  steps: [...firstJob, ...ownData, ...sweep, ...monitoring, ...otherInstallations],
};
