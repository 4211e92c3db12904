# Runs workers as a Kubernetes Job, within their pods' limits. Each exits after ten minutes without
# work, or when it is evicted. Unfinished units resume on other hosts from their checkpoints.
#
#   (umask 077; manyhands invite --data grid --role worker --uses 1000 > invite)
#   kubectl create secret generic manyhands-invite --from-file=invite
#   kubectl apply -f kubernetes.yaml
#
# With `invite --volunteer NAME`, all these workers count as one volunteer, so they cannot confirm
# each other's results. `--slots auto` uses the whole cores of limits.cpu. Applying this file is
# your consent to compute, hence --yes.
apiVersion: batch/v1
kind: Job
metadata:
  name: manyhands-pilots
  labels:
    app.kubernetes.io/name: manyhands
spec:
  parallelism: 10
  # Without `completions`, no new pods start once a worker has exited for lack of work.
  backoffLimit: 100
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        app.kubernetes.io/name: manyhands
    spec:
      restartPolicy: Never
      # To yield to other pods, create a low class with `kubectl create priorityclass`.
      # priorityClassName: best-effort
      # SIGTERM drains the worker within --grace; then the pod is killed.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7654
        runAsGroup: 7654
        fsGroup: 7654
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: worker
          # Built with deploy/container/Containerfile.
          image: manyhands:latest
          args:
            - worker
            - --yes
            - --data
            - /data
            - --slots
            - auto
            - --until-idle
            - 10m
            - --grace
            - 25s
          env:
            - name: MANYHANDS_INVITE
              valueFrom:
                secretKeyRef:
                  name: manyhands-invite
                  key: invite
          resources:
            requests:
              cpu: "2"
              memory: 4Gi
              ephemeral-storage: 6Gi
            limits:
              cpu: "2"
              memory: 4Gi
              ephemeral-storage: 8Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
      volumes:
        # Deleted with the pod. Other hosts recompute any results that were not reported.
        - name: data
          emptyDir: {}
        - name: tmp
          emptyDir: {}
