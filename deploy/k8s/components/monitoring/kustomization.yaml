# Prometheus and Grafana with Thaw's dashboards, for a cluster that has neither. Run `kubectl apply -k` on this folder,
# then `kubectl -n thaw-system port-forward svc/grafana 3000`. Both are reachable only by port forwarding.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: thaw-system
resources:
  - ../../../../grafana
  - access.yaml
  - grafana.yaml
configMapGenerator:
  - name: prometheus
    files: [prometheus.yml]
  - name: grafana
    files: [datasources.yaml, dashboards.yaml]
