name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    name: Linux, ${{ matrix.part }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: [gate, part 1, part 2, part 3, part 4, part 5]
    steps:
      - uses: actions/checkout@v7
        with:
          # The checks of released nodes and programs read the previous release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - uses: actions/setup-node@v6
        with:
          node-version: '26'
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: if [ "$PART" = gate ]; then .ci/run; else .ci/run --part "${PART#part }"; fi
        env:
          PART: ${{ matrix.part }}
          FANOUT_TEST_POSTGRES: embedded

  macos:
    name: macOS
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      # The README's test command. With CI=true, a test would fail if its server is not installed.
      - run: CI=false mvn -B -ntp -q -Psummary test

  postgres-image:
    name: Official PostgreSQL image
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: >-
          mvn -B -ntp -Pdocker test -pl fanout-postgres/tests -am
          -Dtest='PostgresStoreContractTest*' -Dsurefire.failIfNoSpecifiedTests=false
      - name: Start the container with Testcontainers
        run: >-
          mvn -B -ntp test -pl fanout-testkit/tests -am
          -Dtest=OfficialImageTest -Dsurefire.failIfNoSpecifiedTests=false -Dfanout.test.requireDocker
