#!/bin/sh
# Downloads jars for Java plug-ins with Maven, so that its mirrors, proxies and credentials apply.
set -eu

usage() {
  cat <<'TEXT'
USAGE: connect-get-jars.sh [DIRECTORY]
       connect-get-jars.sh DIRECTORY GROUP:ARTIFACT:VERSION[:CLASSIFIER] ...

The first form downloads Apache Kafka's Connect runtime, which a worker needs for Java plug-ins. The worker finds it in
the default directory, ~/.local/share/dohle/connect-runtime; set java.libs to any other.
CONNECT_RUNTIME_VERSION selects another release of it, from 4.1 to 4.3.
The second form downloads one plug-in with its dependencies. Its DIRECTORY belongs in a directory of plugin.path.
Both need Maven (mvn).
TEXT
}
fail() {
  echo "connect-get-jars.sh: $*" >&2
  exit 1
}
dependency() {
  echo "$1" | grep -Eqx '[A-Za-z0-9_.+-]+(:[A-Za-z0-9_.+-]+){2,3}' || fail "'$1' is not GROUP:ARTIFACT:VERSION[:CLASSIFIER]"
  echo "$1" | {
    IFS=: read -r group artifact version classifier
    echo "<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId><version>$version</version>"
    echo "${classifier:+<classifier>$classifier</classifier>}<exclusions>$exclusions</exclusions></dependency>"
  }
}

case ${1:-} in
  -h | --help) usage && exit 0 ;;
  -* | *:*:*) usage >&2 && exit 1 ;;
esac
directory=${1:-$HOME/.local/share/dohle/connect-runtime}
exclusions=
if [ $# -gt 1 ]; then
  shift
  # The runtime provides these. A second Jackson would clash with the modules of the first.
  for provided in org.apache.kafka org.slf4j com.fasterxml.jackson.core; do
    exclusions="$exclusions<exclusion><groupId>$provided</groupId><artifactId>*</artifactId></exclusion>"
  done
else
  # With a logger, and with Eclipse's compiler for a JRE that has none.
  set -- "org.apache.kafka:connect-runtime:${CONNECT_RUNTIME_VERSION:-4.3.1}" org.apache.logging.log4j:log4j-slf4j-impl:2.25.4 org.eclipse.jdt:ecj:3.42.0
fi
command -v mvn >/dev/null || fail "mvn is not on the path; install Maven (on Debian: apt install maven)"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
{
  echo '<project><modelVersion>4.0.0</modelVersion><groupId>dohle</groupId><artifactId>jars</artifactId><version>1</version><dependencies>'
  for coordinates; do dependency "$coordinates"; done
  echo '</dependencies></project>'
} >"$work/pom.xml"
mvn -q -B -f "$work/pom.xml" dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$work/jars" >"$work/log" 2>&1 ||
  fail "Maven failed: $(grep -m1 ERROR "$work/log" || cat "$work/log")"
# Two versions of a library in one directory would be loaded in an undefined order.
for jar in "$directory"/*.jar; do
  [ ! -e "$jar" ] || [ -e "$work/jars/${jar##*/}" ] || fail "$directory has other jars, such as ${jar##*/}; use an empty directory"
done
mkdir -p "$directory"
mv "$work"/jars/* "$directory"
echo "The jars are in $directory"
