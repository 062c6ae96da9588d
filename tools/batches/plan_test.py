"""Sources share a batch unless one could change the meaning of another."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

PLANNER = pathlib.Path(__file__).with_name('plan.py')


def private(declarations, public=''):
    return f'namespace dohle {{\nnamespace {{\n{declarations}\n}}\n{public}\n}}\n'


class Plan(unittest.TestCase):
    def units(self, *sources, header='', planted=()):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        (self.root / 'shared.h').write_text('#pragma once\n' + header)
        paths = [self.root / f's{number}.cc' for number in range(len(sources))]
        for path, text in zip(paths, sources):
            path.write_text(text)
        root = str(self.root)
        return subprocess.run([sys.executable, PLANNER, '--root', root, '--folder', root, '--out', f'{root}/out', '--size', '8', *paths,
                               '--planted', *(paths[number] for number in planted)],
                              check=True, capture_output=True, text=True).stdout.splitlines()

    def test_unrelated_sources_share_a_batch(self):
        first = private('using std::string;\nint size() { return 1; }  // other()\nconst char* kText = "other()";')
        second = private('using std::string;\nint other(string s) { int size = 1\'000; return s.size() + size; }')
        self.assertEqual(len(self.units(first, second)), 1)

    def test_private_name_never_reaches_a_later_source(self):
        for declaration, later in (('int f(long);', 'int g() { return f(1L); }'), ('template <class T> std::vector<T> f(T) {}', 'auto x = f<int>(1);'),
                                   ('constexpr int kMax{1};', 'void g(int kMax);'), ('struct [[nodiscard]] Job final : Base {};', 'struct Job;'),
                                   ('enum { kOne, kTwo };', 'int kTwo;'), ('using Key = int;', 'Key key;'), ('using a::Code;', 'using b::Code;'),
                                   ('using namespace std;', 'int x;'), ('#define LIMIT 1', 'int x;'), ('bool operator<(E, E);', 'int x;'),
                                   ('int table[3] = {};', 'int g() { return *table; }')):
            self.assertEqual(len(self.units(private(declaration), private(later))), 2, declaration)
        self.assertEqual(len(self.units('static int f(long);', 'int g() { return f(1); }')), 2)

    def test_private_name_never_meets_a_header_that_its_source_does_not_include(self):
        header = 'namespace dohle { int f(int); }'
        self.assertEqual(len(self.units('#include "shared.h"\n', private('int f(long);'), header=header)), 2)
        self.assertEqual(len(self.units(private('int f(long);'), '#include "shared.h"\n', header=header)), 2)

    def test_private_type_never_hides_a_type_from_a_later_header(self):
        self.assertEqual(len(self.units(private('class Reader {};'), '#include "shared.h"\n', header='namespace dohle { Reader open(); }')), 2)

    def test_using_declaration_never_meets_a_later_header_with_that_name(self):
        self.assertEqual(len(self.units(private('using testing::Field;'), '#include "shared.h"\n', header='namespace dohle { struct Field; }')), 2)

    def test_planted_bugs_stay_among_themselves(self):
        units = self.units('int a;', 'int b;', 'int c;', planted=(0, 2))
        self.assertEqual([unit.startswith('planted ') for unit in units], [True, False])

    def test_sources_with_a_conventional_name_each_call_their_own(self):
        sources = [private(f'constexpr int run() {{ return {n}; }}', f'static_assert(run() == {n});') for n in range(5)]
        [batch] = self.units(*sources)
        subprocess.run(['clang++-19', '-fsyntax-only', f'-iquote{self.root}', batch], check=True)
