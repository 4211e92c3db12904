# Three coordinators, PostgreSQL and HAProxy on one machine, with a bucket elsewhere. This survives
# the loss of a coordinator and allows rolling upgrades; it does not survive the loss of the machine.
#
#   manyhands project key coordinator.key && sudo chown 7654 coordinator.key   # only for a new grid
#   $EDITOR .env        # the variables below
#   docker compose up -d
#   docker compose exec first manyhands invite --data /data --role scientist
#
# This key is for the servers only: do not use it as the project key. Commands with --data
# connect to PUBLIC_HOST, so the containers must reach it.
name: manyhands

x-coordinator: &coordinator
  # Built with deploy/container/Containerfile.
  image: manyhands
  entrypoint:
    - sh
    - -c
    - install -m 600 /run/secrets/key /data/coordinator.key && exec manyhands "$$@"
    - manyhands
  command: [coordinator, --config, /etc/manyhands.toml]
  environment:
    MANYHANDS_DATABASE: postgres://grid@database/grid?sslmode=disable
    PGPASSWORD: ${DATABASE_PASSWORD:?}
    AWS_ENDPOINT_URL: ${AWS_ENDPOINT_URL:?}
    AWS_REGION: ${AWS_REGION:-us-east-1}
    AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:?}
    AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:?}
  configs:
    - { source: settings, target: /etc/manyhands.toml }
  secrets: [key]
  depends_on:
    database: { condition: service_healthy }
  ulimits: { nofile: 65536 }
  stop_grace_period: 30s
  restart: unless-stopped

services:
  first: *coordinator
  second: *coordinator
  third: *coordinator

  database:
    image: postgres:15
    environment:
      POSTGRES_USER: grid
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD:?}
    volumes: [database:/var/lib/postgresql/data]
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, grid]
      interval: 2s
      retries: 30
    restart: unless-stopped

  balancer:
    image: haproxy:3.2
    volumes: [./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro]
    # Not on IPv6: Docker would relay those clients, and all would have its own private address.
    ports: ["0.0.0.0:7654:7654"]
    networks:
      default: { ipv4_address: 172.29.76.2 }
    ulimits: { nofile: 65536 }
    restart: unless-stopped

configs:
  settings:
    content: |
      data_dir = "/data"
      public = "${PUBLIC_HOST:?}"
      monitor = "0.0.0.0:7656"
      lan = false
      load_balancers = ["172.29.76.2/32"]
      blobs.bucket = "${BUCKET:?such as s3://science/grid}"

secrets:
  key: { file: coordinator.key }

volumes:
  database:

networks:
  default:
    ipam:
      config:
        - { subnet: 172.29.76.0/24, ip_range: 172.29.76.128/25 }
