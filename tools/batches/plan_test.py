"""Sources share a batch unless one could change the meaning of another."""

import pathlib
import random
import subprocess
import sys
import tempfile
import unittest

PLANNER = pathlib.Path(__file__).with_name('plan.py')


def private(declarations, public=''):
    return f'namespace dohle {{\nnamespace {{\n{declarations}\n}}\n{public}\n}}\n'


def without_aliases(declarations):
    """The planner gives no aliases to a source with conditional code."""
    return private(declarations) + '#if 0\n#endif\n'


class Plan(unittest.TestCase):
    def units(self, *sources, header='', planted=(), suffix=''):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        (self.root / 'shared.h').write_text('#pragma once\n' + header)
        paths = [self.root / f's{number}{suffix}.cc' for number in range(len(sources))]
        for path, text in zip(paths, sources):
            path.write_text(text)
        root = str(self.root)
        return subprocess.run(
            [
                sys.executable,
                PLANNER,
                '--root',
                root,
                '--folder',
                root,
                '--out',
                f'{root}/out',
                '--size',
                '8',
                *paths,
                '--planted',
                *(paths[number] for number in planted),
            ],
            check=True,
            capture_output=True,
            text=True,
        ).stdout.splitlines()

    def precedes(self, first, second, header=''):
        units = self.units(first, second, header=header)
        return len(units) == 1 and pathlib.Path(units[0]).read_text().startswith('#include "s0.cc"')

    def test_source_goes_before_one_that_would_disturb_it(self):
        [batch] = self.units(private('int f(long);'), 'int g() { return f(1); }')
        self.assertEqual(pathlib.Path(batch).read_text(), '#include "s1.cc"\n#include "s0.cc"\n')

    def test_constraint_is_not_taken_for_a_name(self):
        source = private('template <typename T> requires(sizeof(T) > 1) int f(T);')
        self.assertEqual(len(self.units(source, source)), 2)

    def test_sources_that_disturb_each_other_stay_apart(self):
        self.assertEqual(
            len(self.units(private('int f(long);', 'int a = g(1);'), private('int g(long);', 'int b = f(1);'))), 2
        )

    def test_unrelated_sources_share_a_batch(self):
        first = private('using std::string;\nint size() { return 1; }  // other()\nconst char* kText = "other()";')
        second = private("using std::string;\nint other(string s) { int size = 1'000; return s.size() + size; }")
        self.assertTrue(self.precedes(first, second))

    def test_private_name_never_reaches_a_later_source(self):
        for declaration, later in (
            ('int f(long);', 'int g() { return f(1L); }'),
            ('template <class T> std::vector<T> f(T) {}', 'auto x = f<int>(1);'),
            ('template <class T> requires requires(T t) { t.x; } int f(T) {}', 'auto x = f(1);'),
            ('constexpr int kMax{1};', 'void g(int kMax);'),
            ('struct [[nodiscard]] Job final : Base {};', 'struct Job;'),
            ('enum { kOne, kTwo };', 'int kTwo;'),
            ('using Key = int;', 'Key key;'),
            ('using a::Code;', 'using b::Code;'),
            ('namespace pb = a::b;', 'namespace pb = a::c;'),
            ('using namespace std;', 'int x;'),
            ('#define LIMIT 1', 'int x;'),
            ('bool operator<(E, E);', 'int x;'),
            ('int table[3] = {};', 'int g() { return *table; }'),
        ):
            self.assertFalse(self.precedes(without_aliases(declaration), without_aliases(later)), declaration)
        self.assertFalse(self.precedes('static int f(long);', 'int g() { return f(1); }'))

    def test_no_order_resolves_a_redeclaration_or_a_leak(self):
        for first, second in (
            ('struct Job {};', 'struct Job;'),
            ('enum { kOne, kTwo };', 'int kTwo;'),
            ('using a::Code;', 'using b::Code;'),
            ('namespace pb = a::b;', 'namespace pb = a::c;'),
            ('using namespace std;', 'int x;'),
            ('#define LIMIT 1', 'int x;'),
            ('bool operator<(E, E);', 'int x;'),
        ):
            self.assertEqual(len(self.units(without_aliases(first), without_aliases(second))), 2, first)
            self.assertEqual(len(self.units(without_aliases(second), without_aliases(first))), 2, first)

    def test_private_name_never_meets_a_header_that_its_source_does_not_include(self):
        header = 'namespace dohle { int f(int); }'
        self.assertEqual(len(self.units('#include "shared.h"\n', without_aliases('int f(long);'), header=header)), 2)
        self.assertEqual(len(self.units(without_aliases('int f(long);'), '#include "shared.h"\n', header=header)), 2)

    def test_private_type_never_hides_a_type_from_a_later_header(self):
        self.assertFalse(
            self.precedes(
                private('class Reader {};'), '#include "shared.h"\n', header='namespace dohle { Reader open(); }'
            )
        )

    def test_using_declaration_never_meets_a_later_header_with_that_name(self):
        self.assertFalse(
            self.precedes(
                private('using testing::Field;'), '#include "shared.h"\n', header='namespace dohle { struct Field; }'
            )
        )

    def test_using_enum_never_meets_a_constant_with_the_name_of_an_enumerator(self):
        self.assertEqual(
            len(self.units(private('using enum Operation;\nauto x = kDelete;'), private('constexpr int kDelete = 1;'))),
            2,
        )
        self.assertEqual(
            len(
                self.units(
                    private('using enum Operation;\nauto x = kDelete;'),
                    private('using enum Operation;\nauto y = kDelete;'),
                )
            ),
            1,
        )

    def test_standard_literals_and_equal_namespace_aliases_share_a_batch(self):
        for declaration in (
            'using namespace std::chrono_literals;',
            'using std::string_view_literals::operator""sv;',
            'namespace pb = google::protobuf;',
        ):
            self.assertTrue(self.precedes(without_aliases(declaration), without_aliases(declaration)), declaration)

    def test_fuzz_targets_share_a_batch_with_an_entry_point_each(self):
        entry = 'extern "C" int LLVMFuzzerTestOneInput() { static_assert(f() == N); return N; }\n'
        sources = [
            '#include "shared.h"\nusing namespace a;\n' + entry,
            '#include "shared.h"\nusing namespace b;\n' + entry,
            private('constexpr int f() { return N; }', entry),
            private('constexpr int f() { return N; }', entry),
        ]
        header = 'namespace a { constexpr int f() { return 0; } }\nnamespace b { constexpr int f() { return 1; } }'
        [batch] = self.units(*(s.replace('N', str(n)) for n, s in enumerate(sources)), header=header, suffix='_fuzz')
        assembly = subprocess.check_output(['clang++-22', '-S', '-o-', f'-iquote{self.root}', batch], text=True)
        for number in range(len(sources)):
            self.assertIn(f'\ns{number}_fuzz:', assembly)

    def test_planted_bugs_stay_among_themselves(self):
        units = self.units('int a;', 'int b;', 'int c;', planted=(0, 2))
        self.assertEqual([unit.startswith('planted ') for unit in units], [True, False])

    def test_sources_with_a_conventional_name_each_call_their_own(self):
        sources = [private(f'constexpr int run() {{ return {n}; }}', f'static_assert(run() == {n});') for n in range(5)]
        [batch] = self.units(*sources)
        subprocess.run(['clang++-22', '-fsyntax-only', f'-iquote{self.root}', batch], check=True)

    def test_generated_sources_mean_the_same_in_batches_as_alone(self):
        header = 'namespace dohle { constexpr int f(int) { return -1; } class Owner { friend struct Job; static constexpr int kId = 0; }; }'
        with_header = [
            '#include "shared.h"\n' + private('', 'struct Job { int id = Owner::kId; };'),
            '#include "shared.h"\n' + private('', 'static_assert(f(0L) == -1);'),
            '#include "shared.h"\n'
            + private('constexpr int f(long) { return N; }', 'static_assert(f(0L) == N && f(0) == -1);'),
        ]
        others = [
            private('constexpr int f(long) { return N; }', 'static_assert(f(0) == N);'),
            private('struct Job { int id = N; };', 'static_assert(Job{}.id == N);'),
            private('struct Job { int id = N; };', 'static_assert(dohle::Job{}.id == N);'),
            private('enum { kOne = N };', 'static_assert(kOne == N);'),
            private('constexpr int kOne = N;', 'static_assert(kOne == N);'),
        ]
        for seed in range(12):
            chosen = random.Random(seed).choices(with_header + others, k=8)
            units = self.units(*(text.replace('N', str(number)) for number, text in enumerate(chosen)), header=header)
            self.assertLess(len(units), len(chosen))
            subprocess.run(['clang++-22', '-fsyntax-only', f'-iquote{self.root}', *units], check=True)

    def test_colliding_names_share_a_batch_through_aliases(self):
        self.assertEqual(len(self.units(private('struct Job {};'), private('struct Job {};'))), 1)
        self.assertEqual(
            len(self.units('#include "shared.h"\n', private('int f(long);'), header='namespace dohle { int f(int); }')),
            1,
        )
