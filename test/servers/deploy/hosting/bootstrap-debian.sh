#!/bin/sh
# Installs a small Debian with systemd into a folder, unless that has been done before.
set -eu
root=${1:?Usage: bootstrap-debian.sh FOLDER}
[ ! -d "$root" ] || exit 0

# shellcheck disable=SC2016 # apt fills in this variable.
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
: "${mirror:?apt knows no mirror of Debian. Run apt-get update on a Debian machine.}"

# debootstrap mounts /proc in the folder, which must not stay there if it is interrupted.
rm -rf "$root.partial"
unshare --mount debootstrap --variant=minbase --include=systemd-sysv,dbus,ca-certificates,curl,procps \
  trixie "$root.partial" "$mirror"
echo 'APT::Get::Assume-Yes "true";' >"$root.partial/etc/apt/apt.conf.d/assume-yes"
echo force-unsafe-io >"$root.partial/etc/dpkg/dpkg.cfg.d/unsafe-io"

# The test installs these as the hosting page says, and then need not download them each time.
chroot "$root.partial" sh -ec 'apt-get clean; apt-get update; apt-get install --download-only caddy git rsync sudo'
mv "$root.partial" "$root"
