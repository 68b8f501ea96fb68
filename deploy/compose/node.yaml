# What all servers of the other files have in common. Add your own flags here, as variables.
services:
  node:
    image: oxbow
    restart: unless-stopped
    # The first process of a container could not end itself when the app's code hangs.
    init: true
    environment:
      OXBOW_JWT_SECRET_FILE: /run/secrets/jwt-secret
      OXBOW_ADMIN_TOKEN_FILE: /run/secrets/admin-token
    secrets: [jwt-secret, admin-token]
    volumes:
      - type: bind
        source: ./app.js
        target: /app/app.js
        read_only: true
        bind: { create_host_path: false }
    # The server finishes accepted updates for up to 10 s.
    stop_grace_period: 30s
    # Each client needs a file descriptor.
    ulimits: { nofile: 65536 }
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
