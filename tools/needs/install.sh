#!/usr/bin/env bash
# Installs every optional program of the tests that is missing: Ceph, and those of optional.mjs. Needs root on Debian.
set -euo pipefail
cd "$(dirname "$0")"

../ceph/install.sh pacific
missing=$(node --input-type=module --eval "
  import { debianPackages, hasProgram, otherPrograms } from './optional.mjs'
  console.log(otherPrograms.filter(name => !hasProgram(name)).map(name => debianPackages[name]).join(' '))")
[ -n "$missing" ] || exit 0
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $missing
