# Three nodes with a volume each.
appConfigMap: oxbow-app
secretFiles:
  jwt-secret-file: { name: oxbow, key: jwt-secret }
  admin-token-file: { name: oxbow, key: admin-token }
  cluster-secret-file: { name: oxbow, key: cluster-secret }
