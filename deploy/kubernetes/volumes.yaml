# The CSI driver, which gives Pods folders of nodes and stores: `kubectl apply -f volumes.yaml`.
# The image needs `npm install @grpc/grpc-js`. The two other images are those of the Kubernetes project: put the registry
# from which your cluster gets them in the place of registry.example.com.
# The Secret `skein` is that of skein.yaml. A Secret `skein-stores` may have AWS_… variables.
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: files.skein
spec:
  attachRequired: false
  podInfoOnMount: true
  volumeLifecycleModes: [Persistent]
  # Otherwise the kubelet would change the group and the rights of every file of the source.
  fsGroupPolicy: None
---
# An example. All claims of a class show the same folder.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: skein-data
provisioner: files.skein
parameters: { address: "skein://skein-0/data" }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: skein-volumes
  namespace: default
spec:
  selector:
    matchLabels: { app: skein-volumes }
  # The mounts of a machine end with its driver. So drain the machine, and then delete its Pod.
  updateStrategy: { type: OnDelete }
  template:
    metadata:
      labels: { app: skein-volumes }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      nodeSelector: { kubernetes.io/os: linux }
      tolerations: [{ operator: Exists }]
      containers:
        - name: driver
          image: my-app # made with the Dockerfile
          # The image has the address of a node in this variable, and this Pod runs none.
          command: [env, -u, SKEIN_TRANSPORT, node, node_modules/skein/bin/skein.js]
          args:
            [
              volumes,
              csi,
              --socket=/csi/csi.sock,
              --cache=/var/cache/skein,
              --recovery=/var/lib/skein/recovery,
              --health=0.0.0.0:7401,
            ]
          securityContext: { privileged: true, runAsUser: 0 }
          envFrom:
            - secretRef: { name: skein-stores, optional: true }
          env:
            - name: SKEIN_SECRET
              valueFrom: { secretKeyRef: { name: skein, key: secret, optional: true } }
            - { name: SKEIN_DISCOVERY_DNS, value: "skein:7420" }
          ports:
            - { name: health, containerPort: 7401 }
          readinessProbe:
            httpGet: { path: /health, port: health }
          resources:
            requests: { cpu: 100m, memory: 512Mi }
          volumeMounts:
            - { name: socket, mountPath: /csi }
            - { name: cache, mountPath: /var/cache/skein }
            - { name: recovery, mountPath: /var/lib/skein/recovery }
            - { name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional }
        - name: registrar
          image: registry.example.com/sig-storage/csi-node-driver-registrar:v2.13.0
          args: [--csi-address=/csi/csi.sock, --kubelet-registration-path=/var/lib/kubelet/plugins/files.skein/csi.sock]
          securityContext: { runAsUser: 0 }
          volumeMounts:
            - { name: socket, mountPath: /csi }
            - { name: registration, mountPath: /registration }
      volumes:
        - { name: socket, hostPath: { path: /var/lib/kubelet/plugins/files.skein, type: DirectoryOrCreate } }
        - { name: cache, hostPath: { path: /var/cache/skein, type: DirectoryOrCreate } }
        - { name: recovery, hostPath: { path: /var/lib/skein/recovery, type: DirectoryOrCreate } }
        - { name: pods, hostPath: { path: /var/lib/kubelet/pods, type: Directory } }
        - { name: registration, hostPath: { path: /var/lib/kubelet/plugins_registry, type: Directory } }
---
# This makes a volume for each claim. It reads no files, so it needs no secrets.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: skein-claims
  namespace: default
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels: { app: skein-claims }
  template:
    metadata:
      labels: { app: skein-claims }
    spec:
      enableServiceLinks: false
      serviceAccountName: skein-claims
      # Only the user of the driver can reach its socket.
      securityContext: { runAsUser: 1000 }
      containers:
        - name: driver
          image: my-app # made with the Dockerfile
          command: [env, -u, SKEIN_TRANSPORT, node, node_modules/skein/bin/skein.js]
          args: [volumes, csi, --socket=/csi/csi.sock, --cache=/csi/cache]
          volumeMounts:
            - { name: socket, mountPath: /csi }
        - name: provisioner
          image: registry.example.com/sig-storage/csi-provisioner:v5.2.0
          args: [--csi-address=/csi/csi.sock]
          volumeMounts:
            - { name: socket, mountPath: /csi }
      volumes:
        - { name: socket, emptyDir: {} }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: skein-claims
  namespace: default
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: skein-claims
rules:
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update] }
  - { apiGroups: [""], resources: [nodes], verbs: [get, list, watch] }
  - { apiGroups: [""], resources: [events], verbs: [list, watch, create, update, patch] }
  - { apiGroups: [storage.k8s.io], resources: [storageclasses, csinodes], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: skein-claims
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: skein-claims }
subjects:
  - { kind: ServiceAccount, name: skein-claims, namespace: default }
