# Builds the files of a tagged release and attaches them to a draft, which a maintainer publishes. See "Releasing" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/check-release "${GITHUB_REF_NAME#v}"

  ci:
    needs: check
    uses: ./.github/workflows/ci.yml

  nightly:
    needs: check
    uses: ./.github/workflows/nightly.yml

  build:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: src/release/check-jdk
      - name: Build the archives and test the image
        run: mvn -B -ntp -Prelease,image verify
      - name: Check that a second clone builds identical files
        run: |
          git clone --quiet . "$RUNNER_TEMP/second"
          (cd "$RUNNER_TEMP/second" && mvn -B -ntp -Prelease package)
          diff {.,"$RUNNER_TEMP/second"}/"target/milena-${GITHUB_REF_NAME#v}.sha256"
      - run: .ci/scan-sbom
      - uses: actions/upload-artifact@v5
        with:
          name: release-files
          path: |
            target/milena-*.tar.gz
            target/milena-*.cdx.json
            target/milena-*.sha256
          if-no-files-found: error

  # Only this job can write to the repository, and it runs none of the project's code or dependencies.
  draft:
    needs: [ci, nightly, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: release-files
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check milena-*.sha256
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Milena ${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." milena-*
