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
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci
      - run: npm run sim -- --for 20m

  extended:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        part: [faults, tools, examples]
    # `.ci/run` installs Debian's packages as root, and some tests make namespaces.
    container:
      image: node:20-bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v5
        with:
          # Some tests read the history of the repository.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: matrix.part == 'tools'
        uses: actions/cache@v5
        with:
          path: .tmp/planted-seeds
          key: planted-seeds-${{ github.run_id }}
          restore-keys: planted-seeds-
      - run: .ci/run --extended ${{ matrix.part }}
