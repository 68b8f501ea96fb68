# One server. See deploy/compose/README.md.
name: oxbow

services:
  server:
    extends: { file: node.yaml, service: node }
    environment:
      OXBOW_DATA: /data
    volumes: ["data:/data"]
    ports: ["127.0.0.1:8787:8787"]

volumes:
  data:

secrets:
  jwt-secret: { file: secrets/jwt-secret }
  admin-token: { file: secrets/admin-token }
