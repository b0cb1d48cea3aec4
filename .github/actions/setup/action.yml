name: Set up the tools
description: Installs JDK 25, Maven 3.10, Node.js 26 and micromamba. The scripts in .ci install the other programs.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: '25'
        check-latest: true
    # The runners, Debian and conda-forge have an older Maven.
    - name: Install Maven
      env:
        VERSION: 3.10.3
        SHA512: 7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
      run: |
        cd "$RUNNER_TEMP"
        curl -fsSL --retry 3 -o maven.tar.gz "https://archive.apache.org/dist/maven/maven-3/$VERSION/binaries/apache-maven-$VERSION-bin.tar.gz"
        echo "$SHA512  maven.tar.gz" | shasum -a 512 -c
        tar -xzf maven.tar.gz
        echo "$PWD/apache-maven-$VERSION/bin" >> "$GITHUB_PATH"
      shell: bash
    - uses: actions/setup-node@v6
      with:
        node-version: '26'
        check-latest: true
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    # The checkout of a job in a container belongs to another user, and Git would reject it.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
