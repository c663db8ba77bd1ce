# For a cluster whose Prometheus is run by the Prometheus Operator and whose Grafana looks for labelled ConfigMaps, as
# kube-prometheus-stack has it: `kubectl apply -k` this folder. Your Prometheus may select only some labels; add them here.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: thaw-system
resources:
  - ../../../../grafana
  - pod-monitor.yaml
  - rules.yaml
configMapGenerator:
  # With a hash in its name each update would leave the old dashboards beside the new ones.
  - name: thaw-dashboards
    behavior: merge
    options: {disableNameSuffixHash: true}
