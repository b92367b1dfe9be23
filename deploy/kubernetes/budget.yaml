# Lets a drain evict one ready pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  # Otherwise, pods that are not ready would block every drain. The budget therefore does not protect them: members that
  # still work but fail their readiness probe can all be evicted together. Begin a drain only when all pods are ready.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: shop
