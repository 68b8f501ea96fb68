# Two nodes on a database that you have.
engine: postgres
replicas: 2
appConfigMap: oxbow-app
postgres:
  url: postgres://oxbow@database:5432/oxbow
secretFiles:
  jwt-secret-file: { name: oxbow, key: jwt-secret }
  admin-token-file: { name: oxbow, key: admin-token }
  engine-password-file: { name: oxbow, key: database-password }
