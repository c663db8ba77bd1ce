// The commands of the manual that no scene runs, each with the reason.

export const notRun: Readonly<Record<string, readonly string[]>> = {
  'runs the tests, as .ci/run does': ['npm test'],
  'needs a GPU': ['thaw doctor --gpu', 'thaw run job.yaml --gpus 1 --trainers 4'],
  'needs a cluster with a GPU node': [
    'kubectl run gpu-test --rm --attach --restart=Never --pod-running-timeout=15m ' +
      '--image=registry.example.com/team/thaw-trainer:dev --override-type=strategic ' +
      `--overrides='{"spec": {"tolerations": [{"key": "nvidia.com/gpu", "operator": "Exists"}, {"key": "sku", "value": "gpu"}], ` +
      `"containers": [{"name": "gpu-test", "resources": {"limits": {"nvidia.com/gpu": 1}}}]}}' ` +
      '--command -- thaw doctor --gpu',
  ],
  'needs a cluster with GPUs; the cluster scene runs the same commands for the CPU': [
    'thaw k8s images build --gpu && thaw k8s images push registry.example.com/team',
  ],
  "needs kind, minikube or k3s, and their nodes' images": [
    'kind load docker-image localhost/thaw:dev localhost/thaw-trainer:dev',
    'for image in thaw thaw-trainer; do minikube image load localhost/$image:dev; done',
    'docker save localhost/thaw:dev localhost/thaw-trainer:dev | sudo k3s ctr images import -',
  ],
};
