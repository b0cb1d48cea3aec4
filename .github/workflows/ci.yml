# The gate: the first stage of CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  run:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    container:
      image: debian:bookworm
      # The tests mount file systems and create network namespaces. The init process reaps the nodes that they kill.
      options: --privileged --init
      volumes:
        - /dev:/dev
    env:
      LANG: C.UTF-8
    steps:
      - name: Install Git and what the setup needs
        run: apt-get update -qq && apt-get install -qq --no-install-recommends ca-certificates git curl libatomic1 binutils bzip2 procps
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases from the history.
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: ci-logs-${{ matrix.runner }}
          path: |
            target/*-reports
            target/test-logs
            target/ci
          retention-days: 14

  macos:
    runs-on: macos-15 # This runner has an arm64 processor.
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - name: Install promtool, and add the address of the second client
        run: brew install prometheus && sudo ifconfig lo0 alias 127.0.0.2
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: ci-logs-macos
          path: |
            target/*-reports
            target/test-logs
          retention-days: 14
