# For namespaces whose NetworkPolicies deny all egress: allows DNS and traffic between Thaw's pods. Add your own rules
# for buckets, the model hub and MLflow. In any other namespace, this policy would block access to them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: thaw-egress}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/managed-by: thaw-operator}}
  policyTypes: [Egress]
  egress:
    # All ports, including those on which trainers exchange gradients. Each job's own policies restrict ingress.
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/managed-by: thaw-operator}}}]
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
