version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /examples/testing]
    schedule:
      interval: weekly
    groups:
      minor-updates:
        update-types: [minor, patch]
    ignore:
      # The later releases of Akka on Maven Central are not under the Apache License 2.0 yet (see SECURITY.md).
      - dependency-name: com.typesafe.akka:*
      # Version 3 needs Jackson 3.
      - dependency-name: com.networknt:json-schema-validator
        update-types: [version-update:semver-major]

  - package-ecosystem: npm
    directory: /src/multi-jvm/clients
    schedule:
      interval: monthly

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
