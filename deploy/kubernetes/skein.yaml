# Three nodes that find each other: `kubectl apply -f skein.yaml`. Before that, make the secret that they share, with the store of their actors:
#   kubectl create secret generic skein --from-literal=secret=$(openssl rand -hex 32) --from-literal=actors-store=postgres://…
apiVersion: v1
kind: Service
metadata:
  name: skein
  labels: { app: skein, metrics: skein }
spec:
  # The name leads to all nodes, and also to those that are not ready, because they become ready by finding each other.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: skein }
  ports:
    - { name: skein, port: 7420 }
    - { name: health, port: 7401 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skein
  labels: { app: skein }
spec:
  serviceName: skein
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: skein }
  template:
    metadata:
      labels: { app: skein }
    spec:
      # Kubernetes would set SKEIN_PORT and other variables that look like settings.
      enableServiceLinks: false
      # The Pod's pause container becomes process 1, and reaps the processes that tasks have left behind.
      shareProcessNamespace: true
      # The time to drain, 60 s, and then that of `--grace`.
      terminationGracePeriodSeconds: 100
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: skein }
      containers:
        - name: node
          image: my-app # made with the Dockerfile
          env:
            - name: SKEIN_NODE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: SKEIN_SECRET
              valueFrom: { secretKeyRef: { name: skein, key: secret } }
            # A Pod's files go with it, so actors need a server: postgres://…, redis://… or nats://…. If no actor saves, use an empty value.
            - name: SKEIN_ACTORS_STORE
              valueFrom: { secretKeyRef: { name: skein, key: actors-store } }
            # For workflows, add --from-literal=durable-store=postgres://… to the secret. Without a store, durable calls are refused.
            - name: SKEIN_DURABLE_STORE
              valueFrom: { secretKeyRef: { name: skein, key: durable-store, optional: true } }
            - { name: SKEIN_TRANSPORT, value: "tcp://0.0.0.0:7420" }
            - { name: SKEIN_DISCOVERY_DNS, value: "skein:7420" }
            - { name: SKEIN_HEALTH, value: "0.0.0.0:7401" }
            - { name: SKEIN_LOGS, value: json }
          ports:
            - { name: skein, containerPort: 7420 }
            - { name: health, containerPort: 7401 }
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 2Gi }
          startupProbe:
            httpGet: { path: /health, port: health }
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: { path: /ready, port: health }
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /health, port: health }
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - exec node node_modules/skein/bin/skein.js drain "$SKEIN_NODE_NAME" --grace 60s --seed tcp://127.0.0.1:7420
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: skein
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: skein }
