# Metrics and autoscaling, for clusters that have the Prometheus operator and prometheus-adapter. The adapter needs this rule:
#   externalRules:
#     - seriesQuery: '{__name__=~"skein_calls_waiting|skein_tasks_queued"}'
#       metricsQuery: 'sum(<<.Series>>{<<.LabelMatchers>>})'
#       resources: { overrides: { namespace: { resource: namespace } } }
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: skein
  labels: { app: skein }
spec:
  # Services of programs that make calls have this label, too: they count the calls that wait.
  selector:
    matchLabels: { metrics: skein }
  endpoints:
    - { port: health, path: /metrics, interval: 15s }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: skein
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: skein }
  minReplicas: 3
  maxReplicas: 20
  metrics:
    # Adds nodes while more than ten calls for each node wait for room.
    - type: External
      external:
        metric: { name: skein_calls_waiting }
        target: { type: AverageValue, averageValue: "10" }
    # The same for calls that request no resources, which wait for a thread on their node.
    - type: External
      external:
        metric: { name: skein_tasks_queued }
        target: { type: AverageValue, averageValue: "10" }
    # Keeps the nodes while they are busy, because no call waits then.
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 70 }
  behavior:
    scaleDown: { stabilizationWindowSeconds: 600 }
