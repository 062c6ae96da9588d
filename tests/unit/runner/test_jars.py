"""tests/java/libs.sh, with a fake Maven that creates the jars which the pom lists."""

import pytest
from fixtures import ROOT

FAKE_MAVEN = """
echo run >>maven_runs
for argument; do
  case $argument in
    *.xml) pom=$argument ;;
    -DoutputDirectory=*) directory=${argument#*=} ;;
  esac
done
for jar in $(cat "$pom"); do
  [ "$jar" != missing.jar ] || exit 1
  touch "$directory/$jar"
done
"""


@pytest.fixture
def fetch(checkout):
    """Writes the pom, runs libs.sh, and returns its status, the jars, and how often Maven has run."""
    checkout.write('tests/java/libs.sh', (ROOT / 'tests/java/libs.sh').read_text())
    checkout.script('bin/mvn', FAKE_MAVEN)
    checkout.script('bin/java', 'true')

    def run(pom):
        checkout.write('tests/java/h2.pom.xml', pom)
        process = checkout.start('sh', 'tests/java/libs.sh', 'h2')
        process.communicate()
        jars = sorted(jar.name for jar in checkout.path.glob('build/java/h2/*.jar'))
        return process.returncode, jars, len((checkout.path / 'maven_runs').read_text().split())

    return run


def test_folder_is_filled_again_only_when_its_pom_changes(fetch):
    assert fetch('h2-1.jar') == (0, ['h2-1.jar'], 1)
    assert fetch('h2-1.jar') == (0, ['h2-1.jar'], 1)
    assert fetch('h2-2.jar') == (0, ['h2-2.jar'], 2)


def test_failed_fetch_leaves_the_folder_incomplete_for_the_old_pom_too(fetch):
    fetch('h2-1.jar')
    assert fetch('h2-2.jar missing.jar')[0] == 77
    assert fetch('h2-1.jar') == (0, ['h2-1.jar'], 3)
