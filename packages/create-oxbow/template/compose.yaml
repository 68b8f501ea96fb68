# The app, Caddy for HTTPS, and a nightly backup. See operate/hosting.md in the manual.
name: oxbow-app

x-app: &app
  build: .
  restart: unless-stopped
  init: true
  env_file: .env
  environment:
    DATA: /data
    BACKUPS: /backups
    # The backup reaches the app under this name, on a port that is not published.
    ADMIN_HOST: app
  # Create both folders yourself and give them to user 1000. Docker would give them to root.
  volumes:
    - { type: bind, source: ../data, target: /data, bind: { create_host_path: false } }
    - { type: bind, source: ../backups, target: /backups, bind: { create_host_path: false } }
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  logging: { driver: local }

services:
  app:
    <<: *app
    stop_grace_period: 30s
    # Each client needs a file descriptor.
    ulimits: { nofile: 65536 }

  backup:
    <<: *app
    # Sleeps until 03:00 UTC. After a failed backup, the container is unhealthy until one succeeds.
    command:
      - sh
      - -c
      - |
        while sleep $$((86400 - ($$(date +%s) - 3 * 3600) % 86400)); do
          if npm run backup; then rm -f /tmp/backup-failed; else touch /tmp/backup-failed; fi
        done
    healthcheck:
      test: [CMD, test, '!', -e, /tmp/backup-failed]

  caddy:
    image: caddy:2
    restart: unless-stopped
    environment:
      APP_ADDRESS: app:3000
    ports: ['80:80', '443:443', '443:443/udp']
    volumes:
      - ./deploy:/etc/caddy:ro
      - certificates:/data
    logging: { driver: local }

networks:
  # Without IPv6 here, Docker relays IPv6 connections from one address of its own, so all those
  # users would share one rate limit. This needs Docker 27. Remove it if your machine has no IPv6.
  default: { enable_ipv6: true }

volumes:
  certificates:
