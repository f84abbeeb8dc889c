# Hosts. Each pod is one, and its procs run in the same container.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: vertx-mesh
  labels: {app: vertx-mesh}
spec:
  serviceName: vertx-mesh
  # Three hosts keep their quorum when any one of them is lost.
  replicas: 3
  # A pod becomes ready only with quorum, so no pod may wait for another to be ready. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: vertx-mesh}
  template:
    metadata:
      labels: {app: vertx-mesh}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7080"
        prometheus.io/path: /metrics
    spec:
      # The drain (60 s, and 10 s until KILL), then what `mesh up` takes at most to end its procs and to leave (95 s).
      terminationGracePeriodSeconds: 180
      # Pods are found by DNS: classes of users get no key to the API server.
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: vertx-mesh}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        # Otherwise each mount makes the state files readable by the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: host
          image: vertx-mesh:0.11.0
          # mesh-service restarts a crashed host within the container, so that its standalone replicas keep serving.
          command: [tini, --, /opt/vertx-mesh/launcher/mesh-service]
          args: [up]
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: MESH_HOST_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: MESH_CLUSTER_CONFIG
              value: /opt/vertx-mesh/cluster-config/kubernetes.xml
            - name: MESH_CLUSTER_KEYS
              value: /etc/vertx-mesh/keys.p12
            - name: MESH_HOST_DIRECTORY
              value: /var/lib/vertx-mesh
            - name: MESH_HOST_STATE_DIRECTORY
              value: /var/lib/vertx-mesh-state
            - name: MESH_HOST_DETACHED_TIMEOUT
              value: 1h
            # A majority of the replicas: a pod with an empty volume forms no cluster of its own.
            - name: MESH_QUORUM_INITIAL_HOSTS
              value: "2"
            # The prefixes of the verticles and main classes that may run.
            - name: MESH_SPAWN_ALLOW
              value: com.acme.
            # Without it, `mesh deploy` is refused. Only `kubectl exec` and holders of the keys can upload.
            - name: MESH_HOST_JAR_LIMIT
              value: 500MB
            # The heaps of the host and of so many procs, and a quarter more, must fit into the limit below.
            - name: MESH_HOST_MAX_PROCS
              value: "4"
            # Heap of the host and of each proc, which a spawn that names JVM options can override; and for how many seconds
            # a JVM trusts an answer of the DNS: 30 by default, in which it does not find a pod that has moved.
            - name: JAVA_TOOL_OPTIONS
              value: -Xmx512m -Dsun.net.inetaddr.ttl=5
            # How long a proc may take to end by itself: as long as the drain below.
            - name: MESH_PROCESS_EXIT_TIMEOUT
              value: 60s
            # Probes come from outside of the pod, kubectl port-forward from within.
            - name: MESH_ADMIN_INTERFACE
              value: 0.0.0.0
            # The password of the dashboard.
            - name: MESH_ADMIN_TOKEN
              valueFrom: {secretKeyRef: {name: vertx-mesh-keys, key: token, optional: true}}
            - name: MESH_LOG_FORMAT
              value: json
          ports:
            - {name: cluster, containerPort: 5701}
            - {name: http, containerPort: 7080}
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            # A pod that has been ready stays so: its replicas serve without quorum, and while their host restarts.
            failureThreshold: 1000000
          lifecycle:
            preStop:
              exec:
                command: [sh, -c, '/opt/vertx-mesh/launcher/mesh drain "$MESH_HOST_NAME" --deadline 60s']
          resources:
            requests: {cpu: "1", memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: work, mountPath: /var/lib/vertx-mesh}
            - {name: state, mountPath: /var/lib/vertx-mesh-state}
            - {name: keys, mountPath: /etc/vertx-mesh, readOnly: true}
            # For `mesh deploy`, and for applications.
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: work
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        # mesh keys keys.p12
        # kubectl create secret generic vertx-mesh-keys --from-file=keys.p12 --from-literal=token="$(openssl rand -hex 32)"
        - name: keys
          secret: {secretName: vertx-mesh-keys, defaultMode: 0440}
  # The voter list, persistent meshes, and the jars of up to ten versions of each.
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 5Gi}
---
# A node is emptied one host at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: vertx-mesh
spec:
  maxUnavailable: 1
  # Without quorum no new pod becomes ready, and the budget would block every eviction.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app: vertx-mesh}
