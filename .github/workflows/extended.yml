name: Extended tests

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  new-seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci
      - run: npm run sim -- --for 20m
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: sweep
          path: .tmp/sweeps
          include-hidden-files: true

  extended:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        piece: [
          faults/releases, faults/ways, faults/http-postgres, faults/http-cluster, faults/http,
          faults/mirror, faults/engines, faults/browsers, faults/pages, faults/postgres, faults/partitions,
          faults/cluster, faults/disks, faults/peers, faults/other,
          tools/fuzzers, tools/packages, tools/systemd, tools/deploy, tools/platforms,
          tools/other, examples/calendar-sync, examples/calendar-board, examples/calendar, examples/frameworks,
          examples/starter, examples/manual, examples/other, planted/1, planted/2, planted/3, planted/4,
          planted/5, planted/6, planted/7, planted/8, planted/9, planted/10, planted/11, planted/12
        ]
    # `.ci/run` installs Debian's packages as root, and some tests make namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v7
        with:
          # Some tests read the history of the repository.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: startsWith(matrix.piece, 'planted/')
        uses: actions/cache@v6
        with:
          path: .tmp/planted-seeds
          key: seeds-${{ matrix.piece }}-${{ github.run_id }}
          restore-keys: seeds-${{ matrix.piece }}-
      - run: .ci/run --extended ${{ matrix.piece }}
