// The commands of the manual that test/e2e/manual.slow.test.ts cannot run, each with the reason.

export interface NotRun {
  readonly why: string;
  /** The test or proof that does the same with names of its own; null where none does. */
  readonly runBy: string | null;
  readonly commands: readonly string[];
}

const cluster = 'needs a cluster';

export const notRun: readonly NotRun[] = [
  {
    why: 'trains for minutes',
    runBy: 'test/e2e/digits.slow.test.ts',
    commands: ['./thaw run examples/digits.yaml'],
  },
  {
    why: 'fetches four networks of 300 MB together',
    runBy: 'test/e2e/compare.slow.test.ts',
    commands: ['thaw model compare photos.yaml'],
  },
  { why: 'runs the tests', runBy: '.ci/run', commands: ['npm test'] },
  {
    why: 'needs a tracking server of that name',
    runBy: 'test/proof/watch/trackers.ts',
    commands: ['MLFLOW_TRACKING_URI=http://mlflow.example.com:5000 MLFLOW_EXPERIMENT_NAME=pets thaw run photos.yaml'],
  },
  {
    why: 'needs a builder of images, and downloads their base',
    runBy: 'test/cluster/load',
    commands: ['thaw k8s images build'],
  },
  {
    why: 'needs a registry',
    runBy: null,
    commands: ['thaw k8s images build && thaw k8s images push registry.example.com/team', 'thaw k8s install'],
  },
  {
    why: 'needs kind, minikube or k3s',
    runBy: null,
    commands: [
      'kind load docker-image localhost/thaw:dev localhost/thaw-trainer:dev',
      'for image in thaw thaw-trainer; do minikube image load localhost/$image:dev; done',
      'docker save localhost/thaw:dev localhost/thaw-trainer:dev | sudo k3s ctr images import -',
    ],
  },
  {
    why: cluster,
    runBy: 'test/cluster/job.cluster.ts',
    commands: [
      'thaw k8s install --overlay deploy/k8s/overlays/dev',
      'kubectl apply -f examples/digits.yaml',
      'kubectl scale ftj/digits --replicas=4',
    ],
  },
  {
    why: cluster,
    runBy: 'test/proof/cluster/install.ts',
    commands: [
      'thaw k8s install --overlay deploy/k8s/overlays/team -n team',
      'helm install thaw deploy/helm/thaw --namespace thaw-system --create-namespace --values deploy/k8s/overlays/registry/helm-values.yaml',
    ],
  },
  { why: cluster, runBy: 'test/proof/cluster/teams.ts', commands: ['thaw k8s install --for team-a,team-b'] },
  { why: cluster, runBy: 'test/proof/cluster/sweep.ts', commands: ['kubectl apply -f examples/digits-sweep.yaml'] },
  {
    why: cluster,
    runBy: null,
    commands: [
      'kubectl get ftj -w',
      'kubectl get fts',
      'kubectl wait --for=condition=Complete ftj/digits --timeout=1h',
      'kubectl taint node NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
      'thaw upload photos.yaml',
      'thaw run photos.yaml --kube',
      'thaw results digits',
      'thaw results photos',
      'thaw results digits-sweep-2',
      'thaw serve photos --kube | kubectl apply -f -',
      'kubectl port-forward svc/photos-serve 8080:80',
      'kubectl rollout restart deploy/photos-serve',
    ],
  },
  {
    why: 'needs a cluster that can pull Prometheus and Grafana',
    runBy: null,
    commands: [
      'kubectl apply -k deploy/k8s/components/monitoring',
      'kubectl -n thaw-system rollout status deploy/grafana',
      'kubectl -n thaw-system port-forward svc/grafana 3000',
      'kubectl -n thaw-system label podmonitor/thaw prometheusrule/thaw release=NAME',
    ],
  },
];
