# The second stage of CONTRIBUTING.md. It runs every night, and for a release.
name: Search

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  search:
    runs-on: ubuntu-24.04
    timeout-minutes: 340
    container:
      image: debian:bookworm
      # The tests mount file systems and create network namespaces. The init process reaps the nodes that they kill.
      options: --privileged --init
      volumes:
        - /dev:/dev
    env:
      LANG: C.UTF-8
      MILENA_SEARCH_DIR: /var/tmp/search
    steps:
      - name: Install Git and what the setup needs
        run: apt-get update -qq && apt-get install -qq --no-install-recommends ca-certificates git curl libatomic1 binutils bzip2 procps
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The soak test builds the previous release from the history.
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/cache/restore@v4
        with:
          path: ${{ env.MILENA_SEARCH_DIR }}/ledger.tsv
          key: search-ledger-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: search-ledger-
      - run: .ci/search 4h
      - if: ${{ !cancelled() }}
        uses: actions/cache/save@v4
        with:
          path: ${{ env.MILENA_SEARCH_DIR }}/ledger.tsv
          key: search-ledger-${{ github.run_id }}-${{ github.run_attempt }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v5
        with:
          name: search
          path: ${{ env.MILENA_SEARCH_DIR }}
          overwrite: true
