# For clusters with the Prometheus Operator and a Grafana that loads labeled ConfigMaps, as in kube-prometheus-stack.
# Run `kubectl apply -k` on this folder. If your Prometheus selects resources by label, add those labels here.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: thaw-system
resources:
  - ../../../../grafana
  - pod-monitor.yaml
  - rules.yaml
configMapGenerator:
  # A name hash would leave the old dashboards behind after each update.
  - name: thaw-dashboards
    behavior: merge
    options: {disableNameSuffixHash: true}
