name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.command }} on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        command: [npm test, npm test -- test/product/platforms/smoke.long.test.ts]
        include:
          - { os: ubuntu-latest, command: npm run check }
          - { os: ubuntu-latest, command: npm run sim -- --seeds 1..60 }
    steps:
      - uses: actions/checkout@v7
        with:
          # Some tests read the history of the repository.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci
      # Where CI is set, a test fails if it needs a program that is missing. This machine lacks some
      # of those programs, so their tests are left out and listed instead. `.ci/run` installs them.
      - run: unset CI && ${{ matrix.command }}
        shell: bash
