version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      patches:
        update-types: [patch]
    ignore:
      # A new major version can need a newer Java, or end the support of a Spring Boot line.
      - dependency-name: '*'
        update-types: ['version-update:semver-major']
      # pom.xml gives the reasons for these.
      - dependency-name: com.google.errorprone:*
      - dependency-name: org.jooq:*
        update-types: ['version-update:semver-minor']
      - dependency-name: org.codehaus.mojo:exec-maven-plugin
        update-types: ['version-update:semver-minor']
      - dependency-name: org.codehaus.mojo:flatten-maven-plugin
        update-types: ['version-update:semver-minor']

  - package-ecosystem: npm
    directory: /docs/site
    schedule:
      interval: monthly
    groups:
      site:
        patterns: ['*']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
