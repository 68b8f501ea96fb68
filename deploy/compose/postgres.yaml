# Two nodes on PostgreSQL. See deploy/compose/README.md.
name: oxbow-postgres

x-engine: &engine
  # The database is on this machine, in the private network of these services.
  OXBOW_ENGINE: postgres://oxbow@database:5432/oxbow?sslmode=disable
  OXBOW_ENGINE_PASSWORD_FILE: /run/secrets/database-password
  # To keep files in S3. Also add the last two files to `secrets`, of both nodes and at the end.
  # OXBOW_FILES: s3://bucket/prefix
  # OXBOW_S3_REGION: eu-central-1
  # OXBOW_S3_ACCESS_KEY_ID: …
  # OXBOW_S3_SECRET_FILE: /run/secrets/s3-secret
  # OXBOW_FILES_KEY_FILE: /run/secrets/files-key

services:
  a:
    extends: { file: node.yaml, service: node }
    environment: *engine
    secrets: [database-password]
    # For the note about an update that has ended the process.
    volumes: ["tmp-a:/tmp"]
    ports: ["127.0.0.1:8787:8787"]
    depends_on:
      database: { condition: service_healthy }
  b:
    extends: { file: node.yaml, service: node }
    environment: *engine
    secrets: [database-password]
    volumes: ["tmp-b:/tmp"]
    ports: ["127.0.0.1:8788:8787"]
    depends_on:
      database: { condition: service_healthy }
  database:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_USER: oxbow
      POSTGRES_DB: oxbow
      POSTGRES_INITDB_ARGS: --data-checksums
      POSTGRES_PASSWORD_FILE: /run/secrets/database-password
    secrets: [database-password]
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck:
      # Over TCP, because the server that sets up a new database listens only on a Unix socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=oxbow]
      interval: 2s
      retries: 30

volumes:
  database:
  tmp-a:
  tmp-b:

secrets:
  jwt-secret: { file: secrets/jwt-secret }
  admin-token: { file: secrets/admin-token }
  database-password: { file: secrets/database-password }
