# An optional part of kubernetes.yaml: a continuous backup on a volume of its own. See docs/operate/continuous-backup.md.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: tinykv-backup}
spec:
  serviceName: tinykv-backup
  replicas: 1
  selector: {matchLabels: {app: tinykv-backup}}
  template:
    metadata:
      labels: {app: tinykv-backup}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1  # The command may be killed at any time.
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: tinykv-store}}}
      containers:
        - name: backup
          image: tinykv:local
          command: [tinykv-ctl, backup, --follow, --to, /backup/tinykv]
          envFrom: [{configMapRef: {name: tinykv}}]
          env:
            # The commands restore, dump and undo sort changes there. An emptyDir would block a drain.
            - {name: TMPDIR, value: /backup}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: STORES, value: "tinykv-store.$(NAMESPACE).svc.cluster.local:20160"}
            - name: TINYKV_ADDRESS
              value: tinykv-store-0.$(STORES),tinykv-store-1.$(STORES),tinykv-store-2.$(STORES)
          resources:
            requests: {cpu: 100m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: backup, mountPath: /backup}
            - {name: secret, mountPath: /etc/tinykv, readOnly: true}
      volumes:
        - {name: secret, secret: {secretName: tinykv, defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata: {name: backup}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
