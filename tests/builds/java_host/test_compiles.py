"""A worker compiles the Java host without warnings enabled, and only when it needs a JVM."""

import subprocess

import pytest
from fixtures import JAVA, ROOT
from fixtures.java_plugins import installed_jars

pytestmark = pytest.mark.requires('javac', 'mvn')


def test_host_compiles_without_warnings(tmp_path):
    # The manifests of some other jars name files that do not exist, which -Xlint:path reports.
    patterns = ['connect-*', 'kafka-*', 'jackson-*', 'slf4j-*', 'maven-artifact-*']
    jars = ':'.join(str(jar) for pattern in patterns for jar in installed_jars('runtime').glob(pattern))
    javac = ['javac', *(f'-J{option}' for option in JAVA[1:]), '--release', '17', '-proc:none', '-Xlint:all', '-Werror']
    subprocess.run([*javac, '-cp', jars, '-d', tmp_path, *ROOT.glob('src/connect/java/host/*.java')], check=True)
