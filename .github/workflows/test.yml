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
    name: ${{ matrix.command }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        command: [npm run check, npm test]
    steps:
      - uses: actions/checkout@v4
        with:
          # Some tests read the history of the repository.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: npm ci
      # Where CI is set, a test fails if it needs a program that is missing. This machine lacks some
      # of those programs, so their tests are left out and listed instead. `.ci/run` installs them.
      - run: env -u CI ${{ matrix.command }}
