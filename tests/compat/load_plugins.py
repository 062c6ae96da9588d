"""Loads copies of a shared library with dlopen, and runs each: load_plugins.py LIBRARY [ARGUMENT]...

The library is a program that was compiled with -Dmain=plugin_main.
"""

import concurrent.futures
import ctypes
import shutil
import subprocess
import sys

library = sys.argv[1]
arguments = (ctypes.c_char_p * len(sys.argv))(*map(str.encode, sys.argv[1:]))


def run(plugin):
    main = getattr(plugin, '_Z11plugin_mainiPPc' if sys.argv[2:] else '_Z11plugin_mainv')
    return main(len(sys.argv) - 1, arguments)


with concurrent.futures.ThreadPoolExecutor(1) as older_thread:
    older_thread.submit(int).result()
    modes = [ctypes.RTLD_LOCAL] * 2 + [ctypes.RTLD_GLOBAL] * 2
    for loaded in [ctypes.CDLL(shutil.copy(library, f'{library}.{number}'), mode) for number, mode in enumerate(modes)]:
        assert run(loaded) == 0
        assert older_thread.submit(run, loaded).result() == 0

# A small static TLS block fits glibc's reserve here, but not in a process whose other libraries have used that up.
relocations = subprocess.run(
    ['readelf', '--relocs', '--wide', library], capture_output=True, text=True, check=True
).stdout
static = [line for line in relocations.splitlines() if '_TPOFF' in line or '_TPREL' in line]
assert not static, static
