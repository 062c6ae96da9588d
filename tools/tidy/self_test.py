"""Every check must find what it is there to find, and let good text pass."""
import pathlib
import subprocess
import tempfile
import unittest
import unittest.mock

from . import banned, dead, docs, folders, includes, layers, planted, python_sources, settings, size, version, words
from .repository import Repository, blank


class Sample(unittest.TestCase):
    """A repository made of the given files."""

    def repository(self, **files):
        return self.of(files)

    def of(self, files):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        for path, text in files.items():
            target = pathlib.Path(folder.name) / path
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_text(text, encoding='utf-8')
        return Repository(folder.name)

    def rules(self, findings):
        return [finding.rule for finding in findings]


class Banned(Sample):
    def found(self, text, path='src/storage/log.cc'):
        return self.rules(banned.check_source(self.of({path: text})))

    def test_each_way_out_is_found(self):
        for text, rule in (('auto t = std::chrono::steady_clock::now();', 'clock'), ('std::mutex m;', 'thread'), ('std::thread t;', 'thread'),
                           ('int fd = ::open(path, 0);', 'system call'), ('int s = ::socket(1, 2, 3);', 'system call'), ('FILE* f = fopen(a, b);', 'system call'),
                           ('std::random_device d;', 'random'), ('#include <mutex>', 'system header'), ('#include <sys/socket.h>', 'system header'),
                           ('#include <boost/asio.hpp>', 'system header'), ('std::ifstream in(path);', 'file'), ('#include <filesystem>', 'file'),
                           ('std::unordered_map<int, int> m;', 'hash'), ('#include <format>', 'library')):
            self.assertEqual(self.found(text), [rule], text)

    def test_comments_and_literals_do_not_count(self):
        self.assertEqual(self.found('// std::mutex\n/* fopen( */ const char* s = "std::thread ::open(";'), [])

    def test_std_regex_is_for_tests_only(self):
        for text in ('#include <regex>', 'std::regex r(p);', 'std::smatch m;', 'std::regex_match(s, r);', 'std::sregex_iterator i;'):
            self.assertEqual(self.found(text), ['regex'], text)
            self.assertEqual(self.found(text, 'src/runtime/live/x.cc'), ['regex'], text)
            self.assertEqual(self.found(text, 'src/storage/log_test.cc'), [], text)

    def test_a_range_is_not_awaited(self):
        self.assertEqual(self.found('for (const auto& [a, b] :\n co_await c(d)) {}'), ['compiler'])
        self.assertEqual(self.found('for (auto all = co_await c(d); auto& a : all) co_await e(a);'), [])

    def test_the_live_runtime_may(self):
        self.assertEqual(self.found('#include <mutex>\nstd::mutex m; int fd = ::open(p, 0);', 'src/runtime/live/x.cc'), [])

    def test_tests_may_read_files_but_not_clocks(self):
        self.assertEqual(self.found('#include <fstream>\nstd::ifstream in(path);', 'src/storage/log_test.cc'), [])
        self.assertEqual(self.found('auto t = std::chrono::system_clock::now();', 'src/storage/log_test.cc'), ['clock'])

    def test_members_of_the_same_name_are_no_system_calls(self):
        self.assertEqual(self.found('files.open(path); File::open(path); x->close(); log::write(a);'), [])

    def test_headers(self):
        self.assertEqual(self.found('int x;', 'src/storage/log.h'), ['header'])
        self.assertEqual(self.found('#pragma once\nusing namespace std;', 'src/storage/log.h'), ['header'])

    def test_symbols(self):
        listing = '                 U clock_gettime@GLIBC_2.17\n                 U dohle::time(int)\n                 U open\n0000 T main\n'
        names = banned.undefined_symbols(listing)
        self.assertEqual(names, ['clock_gettime@GLIBC_2.17', 'dohle::time(int)', 'open'])
        self.assertEqual([name for name in names if banned.is_banned_symbol(name)], ['clock_gettime@GLIBC_2.17', 'open'])
        self.assertTrue(banned.is_banned_symbol('std::chrono::_V2::steady_clock::now()'))
        self.assertFalse(banned.is_banned_symbol('dohle::storage::Log::open(int)'))

    def test_trees_ordered_by_address(self):
        tree = '0000 W std::_Rb_tree<dohle::runtime::File*, dohle::runtime::File*, std::less<int> >::insert()\n'
        self.assertEqual(banned.address_ordered(tree), ['std::_Rb_tree<dohle::runtime::File*,'])
        self.assertEqual(banned.address_ordered('0000 W std::_Rb_tree<int, std::pair<int const, dohle::File*>, X>::find(int)\n'), [])


class Layers(Sample):
    def found(self, path, text):
        return self.rules(layers.check(self.of({path: text})))

    def test_downward_and_foreign_includes_are_found(self):
        self.assertEqual(self.found('src/storage/log.cc', '#include <raft/core.h>'), ['order'])
        self.assertEqual(self.found('src/base/x.h', '#include <runtime/task.h>'), ['order'])
        self.assertEqual(self.found('src/client/x.cc', '#include <storage/log.h>'), ['order'])
        self.assertEqual(self.found('src/raft/x.cc', '#include "../storage/private.h"'), ['order'])
        self.assertEqual(self.found('src/gadgets/x.cc', ''), ['order'])

    def test_a_source_includes_its_own_header_first(self):
        def rules(first, header='src/storage/include/storage/log.h'):
            return self.rules(layers.check(self.of({'src/storage/log.cc': f'#include {first}\n#include <storage/log.h>', header: '#pragma once'})))
        self.assertEqual(rules('<vector>'), ['own header'])
        self.assertEqual(rules('"x.h"', 'src/storage/log.h'), ['own header'])
        self.assertEqual(rules('<storage/log.h>'), [])
        self.assertEqual(rules('"log.h"', 'src/storage/log.h'), [])

    def test_upward_includes_pass(self):
        self.assertEqual(self.found('src/storage/log.cc', '#include <records/batch.h>\n#include <vector>\n#include "storage/x.h"'), [])
        self.assertEqual(self.found('src/client/x.cc', '#include <transport/client_connection.h>'), [])


class Folders(Sample):
    FILES = {'src/raft/README.md': '**Folder order**: `low/`, `low/inner/`,\n`high/`, `./`.\n\nSee `other/`.\n', 'src/raft/low/a.h': '',
             'src/raft/low/inner/b.h': '', 'src/raft/high/c.h': '', 'src/raft/d.h': ''}

    def found(self, files):
        return [(finding.path, finding.rule) for finding in folders.check(self.of(self.FILES | files))]

    def assert_rejected(self, path, text, others=None):
        self.assertEqual(self.found({path: text} | (others or {})), [(path, 'folder order')], text)

    def test_includes_of_earlier_folders_pass(self):
        self.assertEqual(self.found({'src/raft/high/x.cc': '#include "c.h"\n#include "low/inner/b.h"\n#include <map>',
                                     'src/raft/x.cc': '#include "high/c.h"\n#include "d.h"'}), [])

    def test_includes_of_later_folders_are_rejected(self):
        for text in ('#include "high/c.h"', '#include <high/c.h>', '#include "../high/c.h"', '#include "inner/b.h"', '#include "d.h"'):
            self.assert_rejected('src/raft/low/x.cc', text)

    def test_a_public_folder_is_the_private_folder_of_the_same_name(self):
        self.assert_rejected('src/raft/low/x.cc', '#include <raft/high/e.h>', {'src/raft/include/raft/high/e.h': ''})
        self.assert_rejected('src/raft/include/raft/low/x.h', '#include <raft/high/e.h>', {'src/raft/include/raft/high/e.h': ''})

    def test_a_public_header_belongs_to_the_folder_of_its_source(self):
        public = {'src/raft/include/raft/e.h': '', 'src/raft/high/e.cc': '#include <raft/e.h>'}
        self.assert_rejected('src/raft/low/x.cc', '#include <raft/e.h>', public)
        self.assert_rejected('src/raft/include/raft/x.h', '#include <raft/e.h>', public | {'src/raft/low/x.cc': '#include <raft/x.h>'})

    def test_a_public_header_without_a_source_stands_for_its_includes(self):
        public = {'src/raft/include/raft/high/e.h': '', 'src/raft/include/raft/f.h': '#include <raft/high/e.h>', 'src/raft/include/raft/g.h': ''}
        self.assert_rejected('src/raft/low/x.cc', '#include <raft/f.h>', public)
        self.assertEqual(self.found(public | {'src/raft/low/x.cc': '#include <raft/g.h>', 'src/raft/high/x.cc': '#include <raft/f.h>'}), [])

    def test_tests_may_include_any_folder(self):
        tests = ('low/x_test.cc', 'low/x_fuzz.cc', 'low/x_bench.cc', 'testing/x.h')
        self.assertEqual(self.found({f'src/raft/{path}': '#include "high/c.h"' for path in tests}), [])

    def test_the_order_lists_each_folder_once(self):
        readme = 'src/raft/README.md'
        for files in ({'src/raft/new/x.cc': ''}, {readme: '**Folder order**: `low/`, `low/inner/`, `gone/`, `high/`, `./`.'},
                      {readme: '**Folder order**: `low/`, `low/inner/`, `high/`, `./`, `low/`.'}, {readme: '# raft'}):
            self.assertEqual(self.found(files), [(readme, 'folder list')], files)

    def test_product_code_includes_no_file_that_the_rules_skip(self):
        for name in ('y.inc', 'y.hpp', 'testing/world.h'):
            self.assertEqual(len(self.found({'src/base/x.cc': f'#include "{name}"'})), 1, name)

    def test_flat_modules_need_no_order(self):
        self.assertEqual(self.found({'src/base/x.cc': '', 'src/base/include/base/y.h': ''}), [])

    def test_apps_has_an_order(self):
        apps = {'apps/README.md': '**Folder order**: `tools/cli/`, `tools/topics/`, `dohle/`.', 'apps/dohle/a.h': '', 'apps/tools/topics/b.h': ''}
        self.assert_rejected('apps/tools/cli/x.cc', '#include "dohle/a.h"', apps)
        self.assert_rejected('apps/tools/cli/x.cc', '#include "topics/b.h"', apps)


class Includes(Sample):
    def found(self, text):
        files = {'src/base/x.cc': text, 'src/base/include/base/y.h': '#pragma once\n#include <map>'}
        return [finding.message for finding in includes.check(self.of(files))]

    def test_a_name_without_its_header_is_found(self):
        self.assertEqual(self.found('std::map<int, int> m;'), ['std::map without <map>'])
        self.assertEqual(self.found('#include <map>\nstd::vector<int> v;'), ['std::vector without <vector>'])

    def test_headers_may_come_by_others(self):
        self.assertEqual(self.found('#include <base/y.h>\nstd::map<int, int> m;'), [])
        self.assertEqual(self.found('#include <protocol/messages/a.h>\n// std::map\nint x;'), [])


class Size(Sample):
    LONG = '\n'.join(['  f();'] * 71)

    def sizes(self, text):
        return [(name, lines) for name, _, lines in size.cpp_functions(blank(text))]

    def test_long_functions_are_found(self):
        repository = self.of({'src/base/x.cc': f'namespace a {{\nvoid g(int x) {{\n{self.LONG}\n}}\n}}\n'})
        self.assertEqual(self.rules(size.check(repository)), ['size'])

    def test_long_files_are_found(self):
        repository = self.of({'src/base/x.cc': '\n' * 801, 'src/base/x.h': '#pragma once\n' * 401, 'src/base/y.cc': '\n' * 800})
        self.assertEqual([finding.path for finding in size.check(repository)], ['src/base/x.cc', 'src/base/x.h'])

    def test_long_python_functions_are_found(self):
        repository = self.of({'tools/x.py': 'def f():\n' + '    pass\n' * 71})
        self.assertEqual(self.rules(size.check(repository)), ['size'])

    def test_shapes_of_functions(self):
        for text, expected in (('int f() { return 1; }', [('f', 1)]),
                               ('struct S {\n  S() : a_{1}, b_(2) {\n    g();\n  }\n  int h() const noexcept {\n  }\n};', [('S', 3), ('h', 2)]),
                               ('template <typename T>\nauto f(T t) -> std::vector<T> {\n}\n', [('f', 3)]),
                               ('constexpr X kAll[] = {\n  {1},\n  {2}};\nvoid f(A a = {}) {\n}\n', [('f', 2)]),
                               ('enum class E { kA };\nclass C;\nvoid f() {\n  auto l = [](int x) {\n    return x;\n  };\n}', [('f', 5)]),
                               ('TEST(A, B) {\n}\n', [('TEST', 2)]),
                               ('#define M(x) do { x; } while (0)\nvoid C::f() {\n}\n', [('C::f', 2)]),
                               ('struct P {\n  struct Q {\n    void f() {}\n  };\n};', [('f', 1)])):
            self.assertEqual(self.sizes(text), expected, text)

    def test_the_ratchet_only_shrinks(self):
        found = {'a.cc': (1, 900, 800)}
        self.assertEqual(self.rules(size.compare(found, {'a.cc': 900}, {'a.cc': 900})), [])
        self.assertEqual(self.rules(size.compare(found, {'a.cc': 850}, None)), ['size'])
        self.assertEqual(self.rules(size.compare(found, {'a.cc': 950}, None)), ['ratchet'])
        self.assertEqual(self.rules(size.compare({}, {'a.cc': 900}, None)), ['ratchet'])
        self.assertEqual(self.rules(size.compare(found, {'a.cc': 900}, {})), ['ratchet'])
        self.assertEqual(self.rules(size.compare(found, {'a.cc': 900}, {'a.cc': 880})), ['ratchet'])

    def test_growth_is_seen_in_git(self):
        repository = self.of({size.RATCHET: 'a.cc 900\n'})

        def git(*words_):
            identity = ['-c', 'user.name=x', '-c', 'user.email=x@example.org']
            subprocess.run(['git', '-C', str(repository.root), *identity, *words_], check=True, capture_output=True)
        git('init')
        git('add', '.')
        git('commit', '-m', 'one')
        self.assertIsNone(size.previous_ratchet(repository))
        (repository.root / size.RATCHET).write_text('a.cc 900\nb.cc 900\n', encoding='utf-8')
        self.assertEqual(size.previous_ratchet(repository), {'a.cc': 900})
        git('commit', '-am', 'two')
        self.assertEqual(size.previous_ratchet(repository), {'a.cc': 900})


class Words(Sample):
    def found(self, path, text):
        return self.rules(words.check(self.of({path: text})))

    def test_paths_hosts_and_unfinished_work_are_found(self):
        self.assertEqual(self.found('docs/x.md', 'see /ho' + 'me/anna/x'), ['path'])
        self.assertEqual(self.found('docs/x.md', 'from https://registry.npmjs.' + 'org/x'), ['registry'])
        self.assertEqual(self.found('src/base/x.cc', '// TO' + 'DO: later'), ['unfinished'])

    def test_empty_names_are_found(self):
        for path in ('src/base/utils.h', 'src/base/string_util.cc', 'src/common/x.cc', 'src/base/test_helpers.h'):
            self.assertEqual(self.found(path, ''), ['name'], path)

    def test_good_text_passes(self):
        self.assertEqual(self.found('src/base/x.cc', '// build/release/dohle, $HOME/data, /tmp/kafka-logs, https://example.org/home/x'), [])


class Planted(Sample):
    def found(self, path, text):
        return self.rules(planted.check(self.of({path: text})))

    def test_planted_bugs_in_the_product_are_found(self):
        for path in ('src/storage/log.cc', 'src/storage/log.h', 'apps/dohle/main.cc', 'include/dohle/producer.h'):
            for text in ('if (DOHLE_MUTANT("x")) return;', '#ifdef DOHLE_MUTANTS', 'getenv("DOHLE_MUTANT")', 'is_planted("x")', 'if (PLANTED) return;'):
                self.assertEqual(self.found(path, text), ['planted'], (path, text))

    def test_tests_and_other_words_pass(self):
        self.assertEqual(self.found('tests/scenarios/simulator/main.cc', 'getenv("DOHLE_MUTANT")'), [])
        self.assertEqual(self.found('src/storage/log.cc', 'DOHLE_MARK("x"); bool kTRANSPLANTED;'), [])


class Dead(Sample):
    def test_headers_corpora_scripts_and_sources(self):
        repository = self.of({'src/base/CMakeLists.txt': '', 'src/base/x.h': '', 'src/base/y.h': '', 'src/base/y.cc': '#include "y.h"',
                              'src/base/corpus/x_fuzz/a': '1', 'src/base/z_fuzz.cc': '', 'tools/lost.py': '', 'tools/used.py': '', 'Makefile': 'tools/used.py',
                              'src/lone/a.cc': '', 'apps/b.cc': ''})
        self.assertEqual([finding.path for finding in dead.check_files(repository)],
                         ['src/base/x.h', 'src/base/corpus/x_fuzz', 'src/base', 'tools/lost.py', 'apps/b.cc', 'src/lone/a.cc'])

    def test_readmes(self):
        repository = self.of({'src/base/x.cc': '', 'src/raft/README.md': 'x\n', 'src/sim/README.md': 'x\n' * 10})
        self.assertEqual([finding.path for finding in dead.check_readmes(repository)], ['src/base/README.md', 'src/raft/README.md'])

    def test_folders(self):
        repository = self.of({'docs/development/ARCHITECTURE.md': '| `src/base/` | x |\n| `src/raft/` | x |\n| `docs/` | x |\n', 'src/base/x.cc': '', 'web/x': ''})
        self.assertEqual([finding.message.split('/ is')[0] for finding in dead.check_folders(repository)], ['web', 'src/raft'])


class Docs(Sample):
    def test_links(self):
        page = '# A `b`: c\n[1](b.md) [2](#a-b-c) [3](https://example.org/x) `[4](x)`\n[5](c.md)\n[6](b.md#other)\n```\n[7](x)\n```\n'
        self.assertEqual([finding.line for finding in docs.check_links(self.of({'docs/a.md': page, 'docs/b.md': '# Title'}))], [3, 4])

    def test_safe_defaults(self):
        def lines(english, korean, test='def test_a():'):
            files = {page: f'{heading}\n| a | b |\n|---|---|\n{row}' for (page, heading), row in zip(docs.SAFE_DEFAULTS.items(), (english, korean))}
            return [finding.line for finding in docs.check_safe_defaults(self.of(files | {'tests/t.py': test}))]
        english, korean = '| x | [t](tests/t.py)<!-- test_a --> |', '| x | [t](../../tests/t.py)<!-- test_a --> |'
        self.assertEqual(lines(english, korean), [])
        self.assertEqual(lines(english, korean, 'def test_ab(): test_a()'), [4, 4])
        self.assertEqual(lines(english, ''), [1])
        self.assertEqual(lines(english + '\n| y | no test |', korean), [5, 1])


class Version(Sample):
    FILES = {version.HEADER: '#define DOHLE_VERSION_MAJOR 1\n#define DOHLE_VERSION_MINOR 2\n#define DOHLE_VERSION_PATCH 3\n',
             version.CHART: 'apiVersion: v2\nversion: 1.2.3\nappVersion: 1.2.3\n', version.CHANGELOG: '## 1.2.3\n'}

    def test_equal_copies_pass(self):
        self.assertEqual(version.check(self.of(self.FILES)), [])

    def test_stale_copies_are_found(self):
        repository = self.of(self.FILES | {version.CHART: 'version: 1.2.3\nappVersion: 1.2.2\n', version.CHANGELOG: '## 1.2.30\n'})
        self.assertEqual([finding.path for finding in version.check(repository)], [version.CHART, version.CHANGELOG])


class Settings(Sample):
    def test_a_setting_that_nobody_reads_does_not_work(self):
        notes = '# table | name\nserver | num.partitions | works | x\nserver | log.dirs | works | x\nserver | shards | later | x\n'
        repository = self.of({settings.NOTES: notes, 'src/broker/x.cc': 'get("num.partitions")', 'src/broker/x_test.cc': 'get("log.dirs")'})
        self.assertEqual([finding.line for finding in settings.check(repository)], [3])


class PythonSources(Sample):
    def test_a_name_that_is_not_there_is_found_in_tests_too(self):
        repository = self.of({'tests/a/b/run': '#!/usr/bin/env python3\nprint(nobody)\n', 'tests/a/c/run': '#!/bin/sh\necho "\n', 'tools/x.py': 'print(1)\n'})
        self.assertEqual([(finding.path, finding.line) for finding in python_sources.check_names(repository)], [('tests/a/b/run', 2)])

    def test_only_new_files_are_formatted(self):
        repository = self.of({'tools/new.py': 'N=1\n', 'tools/old.py': 'N=1\n'})
        with unittest.mock.patch.object(python_sources, 'new_files', return_value=['tools/new.py']):
            self.assertEqual([finding.path for finding in python_sources.check_format(repository)], ['tools/new.py'])
            self.assertEqual(python_sources.reformat(repository), 0)
            self.assertEqual(python_sources.check_format(repository), [])
        self.assertEqual((repository.root / 'tools/old.py').read_text(), 'N=1\n')

    def test_sources_need_types_and_tests_do_not(self):
        untyped = 'def f(x):\n    return x\n'
        repository = self.of({'tools/a.py': untyped, 'tools/b.py': 'def f(x: int) -> str:\n    return x\n', 'tools/c.py': 'N = 1\n', 'tests/d.py': untyped})
        self.assertEqual(sorted((finding.path, finding.line) for finding in python_sources.check_types(repository)), [('tools/a.py', 1), ('tools/b.py', 2)])


if __name__ == '__main__':
    unittest.main()
