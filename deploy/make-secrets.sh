#!/bin/sh
# Fills a folder with random secrets for the compose files, the chart or the units. Secrets that
# exist are kept.
set -eu
folder=${1:?Usage: make-secrets.sh FOLDER}

# The folder keeps other users out. The files are readable, because Compose mounts each one with
# its owner and mode, and the users in the containers are not you.
mkdir -p -- "$folder"
chmod 700 -- "$folder"
umask 022
for name in jwt-secret admin-token cluster-secret database-password files-key; do
  if [ ! -e "$folder/$name" ]; then
    secret=$(od -An -N32 -tx1 /dev/urandom)
    printf '%s' "$secret" | tr -d ' \n' >"$folder/$name"
  fi
done
