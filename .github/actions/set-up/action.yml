name: Set up JDK 25 and Maven 3.10
description: Puts the versions that the build requires on the PATH.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: '25'
        cache: maven
    # The runner's own Maven may be older, so it only fetches this one.
    - shell: bash
      working-directory: ${{ runner.temp }}
      run: |
        mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
          -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        tar -xzf apache-maven-3.10.3-bin.tar.gz
        echo "$PWD/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
