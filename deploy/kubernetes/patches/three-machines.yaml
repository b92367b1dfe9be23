# Patches deployment.yaml so that two of the three pods never share a machine. A pod that a drain has evicted then waits
# for a free machine instead of joining another pod for good. Requires three machines on which the pods may run.
spec:
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          minDomains: 3
