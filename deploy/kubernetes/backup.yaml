# Backs up the etcd of a kubeadm cluster. Set the image, the archive and the public key below, and
# create the two Secrets on a control plane node:
#
#   cd /etc/kubernetes/pki/etcd
#   kubectl -n kube-system create secret generic kvtool-backup-etcd --from-file ca.crt \
#       --from-file tls.crt=healthcheck-client.crt --from-file tls.key=healthcheck-client.key
#   kubectl -n kube-system create secret generic kvtool-backup-store --from-env-file AWS_VARIABLES
#
# kubeadm's certificates last a year, so replace the first Secret and restart the pods after renewing
# them. Keep the secret key and the store's credentials outside the cluster that they restore.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kvtool-backup
  namespace: kube-system
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: kvtool-backup}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kvtool-backup}
    spec:
      # Each pod reads the member on its node. One of them writes, and the others wait.
      nodeSelector: {node-role.kubernetes.io/control-plane: ""}
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: backup
          image: registry.example/kvtool:0.9.0
          args:
            - backup
            - run
            - s3://backups/prod
            - --recipient=age1...
            - --keep=7d
            - --listen-metrics=0.0.0.0:2382
            # An IPv6 address needs the brackets, and kvtool also accepts them for IPv4.
            - --endpoints=https://[$(NODE)]:2379
            - --cacert=/etcd/ca.crt
            - --cert=/etcd/tls.crt
            - --key=/etcd/tls.key
          env:
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: status.hostIP}
          envFrom:
            - secretRef: {name: kvtool-backup-store}
          ports:
            - {name: metrics, containerPort: 2382}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: etcd, mountPath: /etcd, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: etcd, secret: {secretName: kvtool-backup-etcd}}
        - {name: tmp, emptyDir: {}}
