# Three coordinators on a PostgreSQL database and a bucket that exist already.
#
#   manyhands project key coordinator.key   # only for a new grid
#   kubectl create secret generic manyhands-key --from-file=coordinator.key
#   kubectl create secret generic manyhands-storage --from-env-file=storage.env
#   kubectl apply -f kubernetes.yaml
#   kubectl exec deploy/manyhands -- manyhands invite --data /data/grid --role scientist
#
# storage.env has MANYHANDS_DATABASE, AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
# This key is for the servers only: do not use it as the project key. Commands with --data
# connect to `public`, so the pods must reach it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: manyhands
data:
  coordinator.toml: |
    data_dir = "/data/grid"
    public = "grid.example.org"
    monitor = "0.0.0.0:7656"
    lan = false
    # Only for a load balancer that sends the PROXY protocol. The Service below keeps the clients'
    # addresses without it.
    load_balancers = []

    [blobs]
    bucket = "s3://science/grid"
    cache = "10 GiB"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: manyhands
spec:
  replicas: 3
  strategy:
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 }
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: manyhands
      app.kubernetes.io/component: coordinator
  template:
    metadata:
      labels: *labels
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7654
        runAsGroup: 7654
        fsGroup: 7654
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: *labels }
      initContainers:
        # The coordinator refuses a key that its group can read.
        - name: key
          image: &image manyhands:latest # Built with deploy/container/Containerfile.
          command: [install, -D, -m, "600", /key/coordinator.key, /data/grid/coordinator.key]
          volumeMounts:
            - { name: key, mountPath: /key, readOnly: true }
            - { name: data, mountPath: /data }
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      containers:
        - name: coordinator
          image: *image
          args: [coordinator, --config, /settings/coordinator.toml]
          envFrom:
            - secretRef: { name: manyhands-storage }
          env:
            - name: MANYHANDS_ADVERTISE
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports:
            - { name: grid, containerPort: 7654 }
            - { name: monitor, containerPort: 7656 }
          startupProbe:
            httpGet: { path: /live, port: monitor }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /live, port: monitor }
          readinessProbe:
            # It waits through a failover.
            httpGet: { path: /ready, port: monitor }
            timeoutSeconds: 8
          resources:
            requests: { cpu: "1", memory: 2Gi, ephemeral-storage: 16Gi }
            limits: { memory: 4Gi }
          volumeMounts:
            - { name: settings, mountPath: /settings, readOnly: true }
            - { name: data, mountPath: /data }
          securityContext: *restricted
      volumes:
        - { name: key, secret: { secretName: manyhands-key } }
        - { name: settings, configMap: { name: manyhands } }
        - { name: data, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata:
  name: manyhands
spec:
  type: LoadBalancer
  # Hosts of one address block count as one volunteer, so their addresses must not be rewritten.
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: manyhands
    app.kubernetes.io/component: coordinator
  ports:
    - { name: grid, port: 7654, targetPort: grid }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: manyhands
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: manyhands
      app.kubernetes.io/component: coordinator
