# shellcheck shell=bash
# The Java examples source this file in the top directory of a checkout or an archive.
. bin/java-home.sh

download_kafka() {  # broker | streams: downloads these jars of Apache Kafka once, and prints their directory
  local jars=$PWD/target/bench/jars/$1 output
  if [[ ! -e $jars/.complete ]]; then
    output=$(mvn -B -ntp -q -f bench/pom.xml -P "$1" prepare-package "-Djars=$jars" 2>&1) ||
      { echo "This example downloads Apache Kafka with Maven, which failed: $output" >&2; return 1; }
    touch "$jars/.complete"
  fi
  echo "$jars"
}
