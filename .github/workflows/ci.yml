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
    runs-on: ubuntu-24.04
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
      - name: Install Git and Maven
        run: apt-get update -qq && apt-get install -qq --no-install-recommends ca-certificates git maven binutils bzip2 procps
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases from the history.
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: ci-logs
          path: |
            target/*-reports
            target/test-logs
            target/ci
          retention-days: 14
