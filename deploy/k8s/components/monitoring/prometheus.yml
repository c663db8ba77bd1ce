global: {scrape_interval: 10s, evaluation_interval: 30s}
rule_files: [/etc/prometheus/alerts/*.yaml]
scrape_configs:
  - job_name: thaw
    kubernetes_sd_configs:
      - role: pod
        selectors: [{role: pod, label: app.kubernetes.io/part-of=thaw}]
    relabel_configs:
      - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics|http, action: keep}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
