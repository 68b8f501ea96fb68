# The server without an app. docs/operate/deploy.md says how to add yours. In the root of the repository:
#
#   docker build -f deploy/Dockerfile -t oxbow .

FROM node:26-slim AS build
RUN install -d -o node -g node /opt/oxbow
USER node
WORKDIR /opt/oxbow
COPY --chown=node:node . .
# The client for S3 is optional in the package. The image has it, in the version of the lock file.
RUN npm ci --ignore-scripts \
 && node node_modules/typescript-7/bin/tsc --build --noCheck packages/server \
 && node scripts/bundle-sdk.mjs \
 && node scripts/bundle-command.mjs \
 && npm pkg delete devDependencies --workspace packages/server \
 && npm pkg set 'dependencies.@aws-sdk/client-s3=*' --workspace packages/server \
 && npm ci --ignore-scripts --omit=dev --legacy-peer-deps \
      --workspace packages/sdk --workspace packages/server \
 && chmod -R a+rX .

FROM node:26-slim
COPY --from=build --chown=0:0 /opt/oxbow /opt/oxbow
# A new named volume takes its owner from this folder.
RUN install -d -o node -g node -m 700 /data
# OXBOW_DATA is not set, because a node on PostgreSQL refuses it.
ENV PATH=/opt/oxbow/node_modules/.bin:$PATH \
    NODE_ENV=production \
    OXBOW_APP=/app/app.js \
    OXBOW_HOST=0.0.0.0
WORKDIR /app
# The user `node`. Kubernetes needs a number to see that it is not root.
USER 1000:1000
EXPOSE 8787
# Not /readyz: a restart does not help a node that waits for its cluster or its database.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=6 \
  CMD ["node", "-e", "fetch(`http://127.0.0.1:${Number(process.env.OXBOW_PORT) || 8787}/livez`).then(({ ok }) => process.exit(ok ? 0 : 1))"]
# No shell and no npx stands before the server, so SIGTERM reaches it.
ENTRYPOINT ["oxbow"]
CMD ["serve"]
