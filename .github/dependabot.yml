version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # gRPC needs a matching Netty and protobuf.
      grpc:
        patterns: ["io.grpc:*", "io.netty:*", "com.google.protobuf:*"]
      build:
        patterns: ["org.apache.maven.plugins:*"]
  - package-ecosystem: npm
    directories: [/.ci/lint, /docs/site, /examples/node, /integration-tests/clients/*]
    schedule:
      interval: monthly
  - package-ecosystem: docker
    directory: /deploy/docker
    schedule:
      interval: weekly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
