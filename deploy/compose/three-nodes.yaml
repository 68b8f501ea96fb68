# A cluster of three nodes. See deploy/compose/README.md.
name: oxbow-cluster

x-cluster: &cluster
  OXBOW_DATA: /data
  OXBOW_CLUSTER: a=a:8701,b=b:8701,c=c:8701
  OXBOW_CLUSTER_SECRET_FILE: /run/secrets/cluster-secret
  # With partitions every node serves every client, so the nodes need no public addresses.
  OXBOW_PARTITIONS: "true"

services:
  a:
    extends: { file: node.yaml, service: node }
    environment: { <<: *cluster, OXBOW_NODE: a }
    secrets: [cluster-secret]
    volumes: ["data-a:/data"]
    ports: ["127.0.0.1:8787:8787"]
  b:
    extends: { file: node.yaml, service: node }
    environment: { <<: *cluster, OXBOW_NODE: b }
    secrets: [cluster-secret]
    volumes: ["data-b:/data"]
    ports: ["127.0.0.1:8788:8787"]
  c:
    extends: { file: node.yaml, service: node }
    environment: { <<: *cluster, OXBOW_NODE: c }
    secrets: [cluster-secret]
    volumes: ["data-c:/data"]
    ports: ["127.0.0.1:8789:8787"]

volumes:
  data-a:
  data-b:
  data-c:

secrets:
  jwt-secret: { file: secrets/jwt-secret }
  admin-token: { file: secrets/admin-token }
  cluster-secret: { file: secrets/cluster-secret }
