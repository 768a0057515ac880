"""The programs that run in two invented clusters. The clusters share only the mesh's sidecars."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Program:
    """A container. Spaces separate its arguments and its variables."""

    name: str
    args: str
    env: str


@dataclass(frozen=True)
class Cluster:
    """The conventions and the programs of one cluster."""

    domain: str
    registry: str
    region: str
    node_name: str
    pod_network: str
    manager: str
    namespaces: list[str]
    shared_env: str
    sidecars: list[Program]
    workloads: list[Program]


MESH_PROXY = Program(
    "istio-proxy",
    "proxy sidecar --domain $(POD_NAMESPACE).svc.cluster.local --proxyLogLevel=warning "
    "--proxyComponentLogLevel=misc:error --log_output_level=default:info",
    "PILOT_CERT_PROVIDER=istiod CA_ADDR=istiod.istio-system.svc:15012 PROXY_CONFIG={} "
    "ISTIO_META_CLUSTER_ID=Kubernetes ISTIO_META_INTERCEPTION_MODE=REDIRECT "
    "ISTIO_META_MESH_ID=cluster.local TRUST_DOMAIN=cluster.local ISTIO_META_WORKLOAD_NAME=@ "
    "ISTIO_META_APP_CONTAINERS=@ ISTIO_META_OWNER=kubernetes://apis/apps/v1/deployments/@",
)
MESH_INIT = Program(
    "istio-init",
    "istio-iptables -p 15001 -z 15006 -u 1337 -m REDIRECT -i * -b * -d 15090,15021,15020",
    "",
)

TRAINING = Cluster(
    domain="shop.example.com",
    registry="registry.example.com/shop",
    region="us-east-1",
    node_name="ip-10-0-{}-{}.ec2.internal",
    pod_network="10.244",
    manager="helm",
    namespaces=["default", "production", "staging", "monitoring", "platform"],
    shared_env="LOG_LEVEL=info LOG_FORMAT=json ENVIRONMENT=production AWS_REGION=us-east-1 TZ=UTC "
    "OTEL_SERVICE_NAME=@ OTEL_EXPORTER_OTLP_ENDPOINT=http://otel-collector.monitoring:4317 "
    "AWS_WEB_IDENTITY_TOKEN_FILE=/var/run/secrets/eks.amazonaws.com/serviceaccount/token "
    "AWS_ROLE_ARN=arn:aws:iam::000000000000:role/@ AWS_STS_REGIONAL_ENDPOINTS=regional",
    sidecars=[
        Program(
            "fluent-bit",
            "--config=/fluent-bit/etc/fluent-bit.conf",
            "FLUENT_HOST=logs.monitoring.svc.cluster.local FLUENT_PORT=24224 LOG_PATH=/var/log/@",
        ),
        Program(
            "vault-agent",
            "agent -config=/vault/config/config.hcl -exit-after-auth=false",
            "VAULT_ADDR=https://vault.platform.svc:8200 VAULT_LOG_LEVEL=info VAULT_ROLE=@",
        ),
        Program(
            "metrics-exporter",
            "--web.listen-address=:9102 --web.telemetry-path=/metrics --log.level=info",
            "SCRAPE_URI=http://localhost:8080/status SCRAPE_INTERVAL=30s",
        ),
        Program(
            "linkerd-proxy",
            "",
            "LINKERD2_PROXY_LOG=warn,linkerd=info LINKERD2_PROXY_CONTROL_LISTEN_ADDR=0.0.0.0:4190 "
            "LINKERD2_PROXY_DESTINATION_SVC_ADDR=linkerd-dst-headless.linkerd.svc.cluster.local:8086 "
            "LINKERD2_PROXY_INBOUND_LISTEN_ADDR=0.0.0.0:4143 LINKERD2_PROXY_IDENTITY_DIR=/var/run/id "
            "LINKERD2_PROXY_OUTBOUND_CONNECT_TIMEOUT=1000ms LINKERD2_PROXY_INBOUND_PORTS=8080",
        ),
    ],
    workloads=[
        Program(
            "frontend",
            "node dist/server.js",
            "NODE_ENV=production NODE_OPTIONS=--max-old-space-size=768 PORT=8080 SESSION_SECRET "
            "API_BASE_URL=http://gateway.production.svc.cluster.local:8080/api/v1 CACHE_TTL=300",
        ),
        Program(
            "gateway",
            "--config-path=/etc/gateway/config.yaml --admin-port=9901 --drain-time-s=30",
            "RATE_LIMIT_ENABLED=true JWT_ISSUER=https://auth.example.com JWT_PUBLIC_KEY "
            "CORS_ALLOWED_ORIGINS=https://www.example.com MAX_REQUEST_SIZE=10m",
        ),
        Program(
            "checkout",
            "java -jar /app/application.jar",
            "JAVA_TOOL_OPTIONS=-XX:MaxRAMPercentage=75.0 SPRING_PROFILES_ACTIVE=prod,kubernetes "
            "SPRING_DATASOURCE_URL=jdbc:postgresql://postgres:5432/orders SPRING_DATASOURCE_USERNAME "
            "SPRING_DATASOURCE_PASSWORD MANAGEMENT_SERVER_PORT=8081 SERVER_SHUTDOWN=graceful",
        ),
        Program(
            "payments",
            "serve --grpc-port=50051 --health-probe-bind-address=:8081",
            "PROVIDER_API_KEY WEBHOOK_SECRET RETRY_MAX_ATTEMPTS=5 REQUEST_TIMEOUT=10s "
            "DATABASE_URL DATABASE_MAX_CONNECTIONS=20 FEATURE_FLAGS_ENDPOINT=http://flags:4242",
        ),
        Program(
            "catalog",
            "gunicorn app.wsgi:application --bind=0.0.0.0:8000 --workers=4 --timeout=60",
            "PYTHONUNBUFFERED=1 DJANGO_SETTINGS_MODULE=app.settings.production SECRET_KEY "
            "ALLOWED_HOSTS=* REDIS_URL=redis://redis-master:6379/0 S3_BUCKET_NAME=product-images",
        ),
        Program(
            "order-worker",
            "celery --app=tasks worker --loglevel=INFO --concurrency=8 --queues=default,orders",
            "BROKER_URL RESULT_BACKEND=redis://redis-master:6379/1 SENTRY_DSN SMTP_HOST=mail "
            "SMTP_PORT=587 SMTP_USER SMTP_PASSWORD",
        ),
        Program(
            "postgres",
            "postgres -c config_file=/etc/postgresql/postgresql.conf",
            "POSTGRES_DB=orders POSTGRES_USER POSTGRES_PASSWORD PGDATA=/var/lib/postgresql/data "
            "POSTGRES_INITDB_ARGS=--data-checksums REPLICATION_MODE=primary",
        ),
        Program(
            "redis",
            "redis-server /etc/redis/redis.conf --appendonly yes --maxmemory-policy allkeys-lru",
            "REDIS_PASSWORD REDIS_PORT=6379 REDIS_TLS_ENABLED=no",
        ),
        Program(
            "kafka",
            "/opt/kafka/bin/kafka-server-start.sh /etc/kafka/server.properties",
            "KAFKA_HEAP_OPTS=-Xmx4g KAFKA_PROCESS_ROLES=broker,controller KAFKA_LOG_DIRS=/data "
            "KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093 KAFKA_NUM_PARTITIONS=12 "
            "KAFKA_DEFAULT_REPLICATION_FACTOR=3 KAFKA_AUTO_CREATE_TOPICS_ENABLE=false",
        ),
        Program(
            "search",
            "",
            "ES_JAVA_OPTS=-Xms2g CLUSTER_NAME=search DISCOVERY_SEED_HOSTS=search-headless "
            "NETWORK_HOST=0.0.0.0 NODE_ROLES=master,data,ingest ELASTIC_PASSWORD",
        ),
        Program(
            "prometheus",
            "--config.file=/etc/prometheus/prometheus.yaml --storage.tsdb.path=/prometheus "
            "--storage.tsdb.retention.time=15d --web.enable-lifecycle --web.route-prefix=/",
            "GOMEMLIMIT=3GiB GOMAXPROCS=2",
        ),
        Program(
            "node-exporter",
            "--path.procfs=/host/proc --path.sysfs=/host/sys --path.rootfs=/host/root "
            "--collector.filesystem.mount-points-exclude=^/(dev|proc|sys|var/lib/kubelet)($|/)",
            "",
        ),
        Program(
            "ingress-controller",
            "--publish-service=$(POD_NAMESPACE)/ingress --election-id=ingress-leader "
            "--ingress-class=nginx --validating-webhook=:8443 --tls-cert-file=/certs/tls.crt "
            "--tls-private-key-file=/certs/tls.key",
            "",
        ),
        Program(
            "operator",
            "/manager --leader-elect --metrics-bind-address=127.0.0.1:8080 --v=2",
            "WATCH_NAMESPACE= OPERATOR_NAME=@ ENABLE_WEBHOOKS=true KUBERNETES_CLUSTER_DOMAIN=local",
        ),
        Program(
            "csi-node",
            "--endpoint=$(CSI_ENDPOINT) --kubelet-registration-path=$(DRIVER_REG_SOCK_PATH)",
            "CSI_ENDPOINT=unix:///csi/csi.sock DRIVER_REG_SOCK_PATH=/var/lib/kubelet/plugins/csi.sock",
        ),
        Program(
            "trainer",
            "python -m train --epochs=20 --batch-size=256 --checkpoint-dir=/mnt/checkpoints",
            "NVIDIA_VISIBLE_DEVICES=all NCCL_DEBUG=INFO WORLD_SIZE=8 MASTER_ADDR=trainer-0 "
            "MASTER_PORT=29500 LD_LIBRARY_PATH=/usr/local/nvidia/lib64 MODEL_NAME=ranking",
        ),
        Program(
            "db-backup",
            "/bin/sh -c /scripts/backup.sh",
            "AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY BACKUP_RETENTION_DAYS=30 DB_HOST=postgres "
            "DB_PORT=5432 DB_NAME=orders HTTP_PROXY=http://proxy:3128 NO_PROXY=localhost,.svc",
        ),
        Program(
            "identity",
            "start --hostname=auth.example.com --http-enabled=true --cache=cluster",
            "OIDC_CLIENT_ID OIDC_CLIENT_SECRET ADMIN_USERNAME ADMIN_PASSWORD TOKEN_LIFETIME=15m "
            "ASPNETCORE_URLS=http://+:8080 SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt",
        ),
    ],
)

HELD_OUT = Cluster(
    domain="transit.example.org",
    registry="europe-images.example.org/transit-prod-4471/services",
    region="europe-west4",
    node_name="gke-transit-main-pool-7c1e9b42-x{}q{}",
    pod_network="100.72",
    manager="argocd-controller",
    namespaces=["fleet", "fares", "passenger-info", "depot", "analytics"],
    shared_env="DD_ENV=live DD_SERVICE=@ DD_LOGS_INJECTION=true DD_TRACE_SAMPLE_RATE=0.05 "
    "GOOGLE_CLOUD_PROJECT=transit-prod-4471 TENANT_LOCALE=nl-NL VERBOSITY=warn "
    "CONSUL_HTTP_ADDR=consul.depot.svc:8501",
    sidecars=[
        Program(
            "cloud-sql-proxy",
            "--structured-logs --private-ip --auto-iam-authn transit-prod-4471:europe-west4:main",
            "CSQL_PROXY_HEALTH_CHECK=true CSQL_PROXY_HTTP_PORT=9801 CSQL_PROXY_MAX_SIGTERM_DELAY=25s",
        ),
        Program(
            "vector",
            "--config-dir /etc/vector/ --watch-config",
            "VECTOR_SELF_NODE_NAME=@ VECTOR_SINK=https://ingest.transit.example.org/v2 SINK_TOKEN",
        ),
        Program(
            "oauth2-proxy",
            "--upstream=http://127.0.0.1:7070 --provider=oidc --email-domain=transit.example.org "
            "--skip-provider-button --cookie-refresh=55m",
            "OAUTH2_PROXY_CLIENT_ID OAUTH2_PROXY_CLIENT_SECRET OAUTH2_PROXY_COOKIE_SECRET",
        ),
    ],
    workloads=[
        Program(
            "journey-planner",
            "--graph=/srv/graphs/netherlands.bin --max-transfers=4 --walk-speed=1.33 --serve",
            "PLANNER_SEARCH_WINDOW=PT45M PLANNER_THREADS=12 GTFS_FEED=gs://transit-feeds/latest.zip "
            "REALTIME_UPDATER=http://vehicle-positions.fleet:7070/trips ELEVATION_ENABLED=false",
        ),
        Program(
            "vehicle-positions",
            "ingest --topic=buses/+/gps --smoothing=kalman",
            "MQTT_BROKER=ssl://broker.fleet:8883 MQTT_CLIENT_CERT MQTT_QOS=1 STALE_AFTER_SECONDS=90 "
            "SNAP_TO_ROUTE_METRES=35 RUST_LOG=positions=debug,tower=warn RUST_BACKTRACE=1",
        ),
        Program(
            "fare-engine",
            "dotnet FareEngine.dll",
            "Fares__DailyCapCents=1250 Fares__ZoneTable=/tariffs/zones-2026.csv Fares__Currency=EUR "
            "ConnectionStrings__Ledger Logging__LogLevel__Microsoft=Warning DOTNET_gcServer=1",
        ),
        Program(
            "ticket-validator",
            "bundle exec puma -C config/puma.rb",
            "RAILS_ENV=production RAILS_MAX_THREADS=16 RAILS_MASTER_KEY WEB_CONCURRENCY=3 "
            "BARCODE_SIGNING_KEY REVOCATION_LIST_REFRESH=120 MALLOC_ARENA_MAX=2",
        ),
        Program(
            "departure-boards",
            "bin/boards start",
            "PHX_HOST=boards.transit.example.org RELEASE_COOKIE RELEASE_DISTRIBUTION=name "
            "POOL_SIZE=25 BOARD_ROWS=8 ANNOUNCE_DELAYS_ABOVE_MINUTES=3 ERL_MAX_PORTS=65536",
        ),
        Program(
            "disruption-alerts",
            "--channels=push,sms,web --quiet-hours=23:30-05:00",
            "FCM_CREDENTIALS APNS_TEAM_ID APNS_SIGNING_KEY SMS_SENDER=TRANSIT DEDUPLICATE_FOR=20m "
            "TEMPLATE_DIRECTORY=/usr/share/alerts/templates",
        ),
        Program(
            "crew-roster",
            "php-fpm --nodaemonize",
            "APP_KEY APP_URL=https://roster.transit.example.org QUEUE_CONNECTION=beanstalkd "
            "PHP_MEMORY_LIMIT=512M OPCACHE_VALIDATE_TIMESTAMPS=0 UNION_REST_RULES=cao-2026 LDAP_BIND",
        ),
        Program(
            "charger-control",
            "--ocpp-version=2.0.1 --site-limit-kw=2400 --tariff-source=day-ahead",
            "GRID_OPERATOR_TOKEN PRECONDITION_MINUTES=25 TARGET_STATE_OF_CHARGE=92 "
            "MODBUS_GATEWAYS=172.19.4.11:502,172.19.4.12:502,172.19.5.11:502",
        ),
        Program(
            "clickhouse",
            "--config-file=/etc/clickhouse-server/config.xml",
            "CLICKHOUSE_DB=ridership CLICKHOUSE_USER CLICKHOUSE_PASSWORD CLICKHOUSE_SHARD=2 "
            "CLICKHOUSE_KEEPER_HOSTS=keeper-0.keeper,keeper-1.keeper,keeper-2.keeper",
        ),
        Program(
            "nats",
            "--jetstream --store_dir /var/lib/nats --cluster_name transit --routes nats://nats:6222",
            "SERVER_NAME=@ JS_KEY MAX_PAYLOAD=4MB LAME_DUCK_DURATION=30s",
        ),
        Program(
            "mongodb",
            "mongod --replSet=lostfound --wiredTigerCacheSizeGB=1.5 --keyFile=/keys/replica.key",
            "MONGO_INITDB_ROOT_USERNAME MONGO_INITDB_ROOT_PASSWORD MONGO_INITDB_DATABASE=lostfound",
        ),
        Program(
            "map-tiles",
            "--mbtiles /tiles/benelux.mbtiles --public_url https://tiles.transit.example.org/",
            "RENDERER_POOL=6 STYLE_NAMES=day,night,high-contrast UV_THREADPOOL_SIZE=16",
        ),
        Program(
            "airflow-scheduler",
            "airflow scheduler",
            "AIRFLOW__CORE__EXECUTOR=KubernetesExecutor AIRFLOW__CORE__FERNET_KEY "
            "AIRFLOW__DATABASE__SQL_ALCHEMY_CONN AIRFLOW__CORE__DAGS_FOLDER=/opt/airflow/dags/repo "
            "AIRFLOW__LOGGING__REMOTE_BASE_LOG_FOLDER=gs://transit-airflow/logs "
            "AIRFLOW__SCHEDULER__MIN_FILE_PROCESS_INTERVAL=60",
        ),
        Program(
            "occupancy-model",
            "tritonserver --model-repository=gs://transit-models/occupancy --strict-readiness=true",
            "OMP_NUM_THREADS=4 TF_CPP_MIN_LOG_LEVEL=2 CAMERA_FRAME_STRIDE=15",
        ),
        Program(
            "intrusion-sensor",
            "--modern-bpf -o json_output=true -r /etc/sensor/rules.d",
            "HOST_ROOT=/hostfs SENSOR_UPLINK=grpcs://soc.transit.example.org:5060 ENROLMENT_TOKEN",
        ),
        Program(
            "timetable-import",
            "import --format=netex --since=yesterday --fail-on=error",
            "SFTP_SERVER=exchange.example.net SFTP_PRIVATE_KEY OPERATOR_CODES=ARR,CXX,EBS,QBUZZ "
            "VALIDATION_REPORT_TO=planning@transit.example.org",
        ),
        Program(
            "ridership-report",
            "spark-submit --deploy-mode client --class org.example.transit.Ridership /jobs/all.jar",
            "SPARK_DRIVER_MEMORY=6g SPARK_LOCAL_DIRS=/scratch SPARK_USER=analytics "
            "HADOOP_CONF_DIR=/opt/hadoop/conf REPORT_WEEK=2026-W51",
        ),
        Program(
            "bike-lockers",
            "--listen=[::]:7070 --lorawan-app=lockers",
            "UNLOCK_GRACE_SECONDS=45 DEPOSIT_CENTS=2000 NETWORK_SERVER_KEY FIRMWARE_CHANNEL=stable",
        ),
    ],
)
