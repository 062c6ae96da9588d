"""Clocks, threads, sockets, files and hash containers only where they belong: in source text and in object files."""
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess

from .compile_commands import translation_units
from .repository import MODULES, Finding, is_test, line_of

# May touch the operating system; what lies in tests is no part of Dohle, but drives it from outside.
OUTSIDE_WORLD = ('src/runtime/live/', 'src/runtime/include/runtime/live/', 'src/base/log.cc', 'src/base/check.cc', 'tests/crash/workload.cc', 'tests/bench/', 'tests/compat/library/',
                 'tests/compat/client_errors/', 'tests/compat/library_model/', 'tests/compat/streams_library/', 'tests/compat/streams_extensions/', 'examples/streams/query_server.cc')

CLOCKS = re.compile(r'\b(?:system_clock|steady_clock|high_resolution_clock|clock_gettime|gettimeofday|std::time|nanosleep|usleep)\b')
THREADS = re.compile(r'\bstd::(?:jthread|thread|mutex|recursive_mutex|timed_mutex|shared_mutex|condition_variable|condition_variable_any|lock_guard|'
                     r'scoped_lock|unique_lock|shared_lock|async|call_once|this_thread)\b|\bpthread_\w+')
RANDOM = re.compile(r'\bstd::(?:random_device|rand|srand)\b|\bgetrandom\b')
FILES = re.compile(r'(?<![\w.>:])::(?:open|openat|creat|close|read|write|pread|pwrite|unlink|rename|stat|mkdir|fsync|fdatasync|mmap|socket|bind|connect|'
                   r'listen|accept|accept4|send|recv|sendfile|epoll_\w+|fork|system|popen)\s*\(|\b(?:fopen|freopen|opendir|readdir)\s*\(')
AWAITED_RANGE = re.compile(r'\bfor \([^(){}]*[^:]:\s+[(*]*co_await\b')
STREAMS = re.compile(r'\bstd::(?:ifstream|ofstream|fstream|filesystem)\b')
HEADERS = re.compile(r'^[ \t]*#[ \t]*include[ \t]*<(thread|mutex|shared_mutex|condition_variable|future|fcntl\.h|unistd\.h|pthread\.h|poll\.h|dirent\.h|'
                     r'sys/(?!types\.h)[\w./]+|netinet/[\w./]+|arpa/[\w./]+|netdb\.h|boost/asio[\w./]*)>', re.MULTILINE)
STREAM_HEADERS = re.compile(r'^[ \t]*#[ \t]*include[ \t]*<(fstream|filesystem)>', re.MULTILINE)
HASHES = re.compile(r'\b(?:std|boost)::unordered_\w+|\babsl::(?:flat|node)_hash_\w+')
MISSING_IN_LIBRARY = re.compile(r'^[ \t]*#[ \t]*include[ \t]*<(format|print|generator|flat_map)>', re.MULTILINE)
STD_REGEX = re.compile(r'\bstd::(?:w?regex|basic_regex|w?[cs](?:match|regex_)|match_results)\w*|^[ \t]*#[ \t]*include[ \t]*<regex>', re.MULTILINE)
USING = re.compile(r'^[ \t]*using[ \t]+namespace\b', re.MULTILINE)

SYMBOLS = re.compile(r'^(?:clock_gettime|gettimeofday|time|nanosleep|usleep|pthread_create|pthread_mutex_lock|pthread_cond_\w+|socket|bind|listen|accept4?|'
                     r'connect|epoll_\w+|open|open64|openat|fopen|fopen64|opendir|fsync|fdatasync|sendfile|sendfile64|getrandom|fork|'
                     r'std::chrono::_V2::(?:system|steady)_clock::now\(\)|std::random_device::.*|std::thread::.*|'
                     r'std::condition_variable::.*|std::basic_[io]?f(?:stream|ilebuf)<.*)(?:@.*)?$')


def _find(repository, path, pattern, rule, message):
    code = repository.code(path)
    return [Finding(path, line_of(code, match.start()), rule, message.format(match.group(0).strip())) for match in pattern.finditer(code)]


def check_source(repository):
    findings = []
    for path in repository.cpp:
        if path.endswith('.h') and '#pragma once' not in repository.text(path):
            findings.append(Finding(path, 1, 'header', 'a header begins with #pragma once'))
        if path.endswith('.h'):
            findings += _find(repository, path, USING, 'header', '{} in a header')
        findings += _find(repository, path, MISSING_IN_LIBRARY, 'library', '{}: libstdc++ 12 does not have it')
        findings += _find(repository, path, AWAITED_RANGE, 'compiler', 'co_await as the range of a for crashes GCC 16.2: put the result in a variable')
        if not path.startswith('src/base/'):
            findings += _find(repository, path, HASHES, 'hash', '{}: take base/hash_map.h, or an ordered container')
        if not is_test(path):
            findings += _find(repository, path, STD_REGEX, 'regex', '{} overflows the stack on long input: use base/java_regex.h')
        if path.startswith(OUTSIDE_WORLD):
            continue
        findings += _find(repository, path, CLOCKS, 'clock', '{} outside runtime/live: time comes in as an argument or from runtime::Clock')
        findings += _find(repository, path, THREADS, 'thread', '{} outside runtime/live: shards and messages instead')
        findings += _find(repository, path, RANDOM, 'random', '{} outside runtime/live: runtime::Random instead')
        findings += _find(repository, path, FILES, 'system call', '{} outside runtime/live: runtime::FileSystem and runtime::Network instead')
        findings += _find(repository, path, HEADERS, 'system header', '{} outside runtime/live')
        if not is_test(path):
            findings += _find(repository, path, STREAMS, 'file', '{} outside runtime/live: runtime::FileSystem instead')
            findings += _find(repository, path, STREAM_HEADERS, 'file', '{} outside runtime/live')
    return findings


# A tree whose keys are addresses: what is iterated has another order in every process, and a seed another history.
ADDRESS_ORDER = re.compile(r'std::_Rb_tree<[\w:]+(?: const)?\*[,>]')


def address_ordered(listing):
    """Trees ordered by address, from `nm -C` output."""
    return sorted({match.group(0) for match in ADDRESS_ORDER.finditer(listing)})


def undefined_symbols(listing):
    """Undefined names from `nm -C` output."""
    names = []
    for line in listing.splitlines():
        kind, _, name = line.strip().partition(' ')
        if kind in ('U', 'w', 'v'):
            names.append(name.strip())
    return names


# The targets that run in simulation.
SIMULATED = re.compile(f'dohle_(simulator|{"|".join(MODULES)})')
# Reads the scenario that it is given.
SIMULATOR_MAIN = 'tests/scenarios/simulator/main.cc'


def is_banned_symbol(name):
    return SYMBOLS.match(name) is not None


def check_objects(repository, build):
    """Looks into the object files of the libraries: a macro or a library's inline function cannot hide a call there."""
    build = pathlib.Path(build)
    if shutil.which('nm') is None or not (build / 'compile_commands.json').exists():
        return None
    known = set(repository.paths)
    objects = [(unit.output, unit.sources) for unit in translation_units(repository.root, build)
               if SIMULATED.fullmatch(unit.target) and unit.output.exists() and unit.sources and set(unit.sources) <= known
               and not all(source.startswith(OUTSIDE_WORLD) for source in unit.sources)]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as workers:
        listings = readable(workers.map(telling_symbols, [found for found, _ in objects]))
    findings = []
    for (_, sources), listing in zip(objects, listings):
        where = 'its object file' if len(sources) == 1 else f'its batch of {len(sources)} sources'
        findings += [Finding(sources[0], 1, 'symbol', f'{where} calls {name}') for name in undefined_symbols(listing)
                     if is_banned_symbol(name) and not (sources == [SIMULATOR_MAIN] and name.startswith('std::basic_'))]
        findings += [Finding(sources[0], 1, 'order', f'{where} has {tree} ...>, which is ordered by address') for tree in address_ordered(listing)]
    return findings


def telling_symbols(found):
    """Of an object file: what it calls elsewhere, and trees whose keys are pointers. All names made readable would be gigabytes."""
    listing = subprocess.run(['nm', str(found)], check=True, capture_output=True, text=True).stdout
    return '\n'.join(line for line in listing.splitlines() if line.startswith(' ') or 'St8_Rb_treeIP' in line)


def readable(listings):
    """The same with names as in C++."""
    between = '\n=\n'
    return subprocess.run(['c++filt'], input=between.join(listings), check=True, capture_output=True, text=True).stdout.split(between)
