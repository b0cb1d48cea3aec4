# The third stage of CONTRIBUTING.md. It runs every week, and for a release.
name: Qualify

on:
  schedule:
    - cron: '17 1 * * 6'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "suites=$(.ci/qualify --list | jq -Rnc '[inputs]')" >> "$GITHUB_OUTPUT"

  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240 # This must exceed the limits in .ci/suites.
    container:
      image: debian:bookworm
      # The tests mount file systems and create network namespaces. The init process reaps the nodes that they kill.
      options: --privileged --init
      volumes:
        - /dev:/dev
        - /var/lib/containers # Podman cannot store images on the container's overlay file system.
    env:
      LANG: C.UTF-8
      SUITE: ${{ matrix.suite }}
    steps:
      - name: Install Git and what the setup needs
        run: apt-get update -qq && apt-get install -qq --no-install-recommends ca-certificates git curl libatomic1 binutils bzip2 procps
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases from the history.
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/qualify "$SUITE"
      - if: matrix.suite == 'release'
        run: .ci/scan-sbom
      - if: ${{ !cancelled() }}
        run: tar -czf "$SUITE.tar.gz" "target/qualification/$SUITE"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v5
        with:
          name: suite-${{ matrix.suite }}
          path: ${{ matrix.suite }}.tar.gz
          overwrite: true
          retention-days: 14

  report:
    needs: suite
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          pattern: suite-*
          merge-multiple: true
          path: target/archives
      - name: Print the table
        shell: bash # This also sets pipefail.
        run: |
          find target/archives -name '*.tar.gz' -exec tar -xzf {} \;
          echo '~~~' >> "$GITHUB_STEP_SUMMARY"
          .ci/qualify --report | tee -a "$GITHUB_STEP_SUMMARY"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v5
        with:
          name: qualification-report
          path: target/qualification/report.txt
          overwrite: true
