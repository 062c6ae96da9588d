#!/bin/sh
# Copies a program's C++ runtime if it comes from a separately installed GCC, because Debian's is then too old: copy_cxx_runtime.sh PROGRAM PREFIX
# A program in PREFIX/bin looks for it in PREFIX/lib/dohle. The paths of the copied files are printed.
set -eu
ldd "$1" | awk '$1 ~ /^lib(stdc\+\+|gcc_s)\./ && $3 !~ /^(\/usr)?\/lib\// { print $3 }' | while read -r library; do
  mkdir -p "$2/lib/dohle"
  strip -o "$2/lib/dohle/${library##*/}" "$library"
  chmod 644 "$2/lib/dohle/${library##*/}"
  echo "$library"
done
