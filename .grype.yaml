# The vulnerabilities that .ci/scan-sbom accepts, each with its reason.
ignore:
  - package: { name: protobuf-java, version: 3.16.1 }
    reason: This is Akka's copy, which decodes only the messages of other nodes (see SECURITY.md).
