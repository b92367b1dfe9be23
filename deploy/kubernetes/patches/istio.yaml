# Patches deployment.yaml for pods with an Istio sidecar. Requires Istio 1.24 or later.
spec:
  template:
    metadata:
      annotations:
        # A classic sidecar exits 5 s after the pod begins to terminate, just when the node starts its hand-off and needs
        # its store. A native sidecar runs until the node has exited.
        sidecar.istio.io/nativeSidecar: "true"
        # Nodes have their own mutual TLS, and must reach each other before they are ready.
        traffic.sidecar.istio.io/excludeInboundPorts: "7355"
        traffic.sidecar.istio.io/excludeOutboundPorts: "7355"
    spec:
      containers:
        - name: node
          env:
            # If a proxy does end up between two nodes, a connection that it refuses must not count as a crashed node.
            - name: MUSTER_DOWNING_DIRECT_CONNECTIONS
              value: "off"
