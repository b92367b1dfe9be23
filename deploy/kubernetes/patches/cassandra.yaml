# Patches deployment.yaml to store the data in Cassandra instead of PostgreSQL. Replace the contact points and the
# data center.
spec:
  template:
    spec:
      containers:
        - name: node
          env:
            - name: JDK_JAVA_OPTIONS
              value: >-
                -XX:MaxRAMPercentage=60
                -XX:+UseG1GC
                -XX:+ExitOnOutOfMemoryError
                -Ddatastax-java-driver.basic.contact-points=cassandra:9042
                -Ddatastax-java-driver.basic.load-balancing-policy.local-datacenter=datacenter1
            - name: MUSTER_STORE
              value: cassandra
            - name: MUSTER_PERSISTENCE_POSTGRESQL_URL
              $patch: delete
            - name: MUSTER_PERSISTENCE_POSTGRESQL_USER
              $patch: delete
            - name: MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD
              $patch: delete
            - name: MUSTER_PERSISTENCE_POSTGRESQL_CREATE_SCHEMA
              $patch: delete
          volumeMounts:
            - name: postgresql
              mountPath: /etc/muster/postgresql
              $patch: delete
      volumes:
        - name: postgresql
          $patch: delete
