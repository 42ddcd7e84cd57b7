<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>bin</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>fanout-${project.version}</baseDirectory>
  <files>
    <file>
      <source>src/main/bin/fanout</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/fanout.jar</source>
      <outputDirectory>lib</outputDirectory>
      <fileMode>0644</fileMode>
    </file>
    <!-- bash-completion looks in this directory, relative to a command on the PATH. -->
    <file>
      <source>${project.build.directory}/fanout.bash</source>
      <outputDirectory>share/bash-completion/completions</outputDirectory>
      <destName>fanout</destName>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>../../LICENSE</source>
      <fileMode>0644</fileMode>
    </file>
  </files>
</assembly>
