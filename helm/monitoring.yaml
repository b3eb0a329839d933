# Values of synod's chart for a kube-prometheus-stack whose release is called "monitoring".
# Its Prometheus ignores monitors and rules that lack the label of that release.
metrics:
  podMonitor:
    enabled: true
    # A deleted pod is back within seconds.
    interval: 5s
    labels: { release: monitoring }
  prometheusRule:
    enabled: true
    labels: { release: monitoring }
