# A group of three nodes that keeps its data and its names. Create the group key, the admin token and the password of the clients first:
#
#   kubectl create secret generic smalti \
#     --from-literal=group.key="$(openssl rand -hex 32)" --from-literal=admin.token="$(openssl rand -hex 32)"
#   kubectl create secret generic smalti-env \
#     --from-literal=SMALTI_PASSWORD="$(openssl rand -hex 32)"
#   kubectl apply -f kubernetes.yaml
#
# The keys of `smalti-env` become the variables of the nodes, and can set any flag. The nodes make no backups until it also has these:
#
#     --from-literal=SMALTI_ARCHIVE='s3://backups/orders?region=eu-west-1' \
#     --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
#
# Pods read it when they start: after a change, run `kubectl rollout restart statefulset smalti`.
#
# Clients connect to `smalti-clients`, port 7001 for the Redis protocol and 8001 for HTTP.
apiVersion: v1
kind: Service
metadata: { name: smalti }
spec:
  clusterIP: None
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true # members find each other before they are ready
  selector: { app: smalti }
  ports: [{ name: group, port: 9001 }]
---
apiVersion: v1
kind: Service
metadata: { name: smalti-clients }
spec:
  ipFamilyPolicy: PreferDualStack
  selector: { app: smalti }
  ports: [{ name: redis, port: 7001 }, { name: http, port: 8001 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: smalti }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: smalti } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: smalti }
spec:
  serviceName: smalti
  replicas: 3
  podManagementPolicy: Parallel # no pod waits for another to be ready
  selector: { matchLabels: { app: smalti } }
  template:
    metadata: { labels: { app: smalti } }
    spec:
      terminationGracePeriodSeconds: 30
      # For an IAM role in place of an access key, name its service account here, and add `&auth=role` to SMALTI_ARCHIVE.
      # serviceAccountName: smalti
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch # what is there stays readable for the node alone
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: smalti } }
      containers:
        - name: smalti
          image: registry.example/smalti # made by the Dockerfile beside this file
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IPS, valueFrom: { fieldRef: { fieldPath: status.podIPs } } }
          envFrom: [{ secretRef: { name: smalti-env } }]
          # The first three found the group. Pods that come when there are more replicas join it.
          # [::] accepts IPv4 too, but cannot be bound where IPv6 is disabled.
          command: [tini, -s, "--", sh, -c]
          args:
            - >-
              case "$POD" in
              smalti-[012]) group=--peers=smalti-0=smalti-0.smalti:9001,smalti-1=smalti-1.smalti:9001,smalti-2=smalti-2.smalti:9001 ;;
              *) group=--join=smalti-0.smalti:9001,smalti-1.smalti:9001,smalti-2.smalti:9001 ;;
              esac;
              case "$POD_IPS" in *:*) any='[::]' ;; *) any=0.0.0.0 ;; esac;
              exec smalti node --id="$POD" "$group" --advertise="$POD.smalti:9001"
              --listen="$any:9001" --resp="$any:7001" --http="$any:8001"
              --data=/data --key-file=/key/group.key --admin-token-file=/key/admin.token
          ports: [{ containerPort: 7001 }, { containerPort: 8001 }, { containerPort: 9001 }]
          # It is ready when it has what its leader has: only then the next one is replaced.
          readinessProbe: { httpGet: { path: /readyz, port: 8001 }, periodSeconds: 2, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /healthz, port: 8001 }, timeoutSeconds: 5, failureThreshold: 6 }
          # Clients are sent elsewhere before it stops.
          lifecycle: { preStop: { exec: { command: [sleep, "3"] } } }
          resources: { requests: { cpu: 500m, memory: 512Mi }, limits: { memory: 1Gi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: key, mountPath: /key, readOnly: true }
            - { name: tmp, mountPath: /tmp } # for `smalti backup -`
      volumes: [{ name: key, secret: { secretName: smalti, defaultMode: 0440 } }, { name: tmp, emptyDir: {} }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
