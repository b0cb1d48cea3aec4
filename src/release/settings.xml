<?xml version="1.0" encoding="UTF-8"?>
<!-- The credentials with which src/release/publish deploys the test library. -->
<settings xmlns="http://maven.apache.org/SETTINGS/1.0.0">
  <servers>
    <server>
      <id>milena</id>
      <username>${env.GITHUB_ACTOR}</username>
      <password>${env.GH_TOKEN}</password>
    </server>
  </servers>
</settings>
