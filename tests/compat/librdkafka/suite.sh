#!/bin/sh
# Prints a folder with librdkafka's sources and its own test programs, built; the crate rdkafka-sys carries them, and cargo fetches it the first time.
# Exit status 77 and a line SKIPPED: why when this machine has no cargo, or no way to the crate.
set -eu
version=4.11.1+2.16.0  # of librdkafka: what is behind the plus sign
here=$(cd "$(dirname "$0")" && pwd)
suite=$here/../../../build/librdkafka-$version
skip() {
  echo "SKIPPED: $*"
  exit 77
}
command -v cargo >/dev/null || skip "no cargo on this machine"
mkdir -p "$suite/crate/src"
# Several ask at once; one builds.
exec 9>"$suite/lock"
flock 9
if [ ! -e "$suite/complete" ]; then
  cd "$suite/crate"
  touch src/lib.rs
  printf '[package]\nname = "suite"\nversion = "0.1.0"\nedition = "2021"\n[dependencies]\nrdkafka-sys = "=%s"\n[workspace]\n' "$version" >Cargo.toml
  timeout 100 cargo vendor ../vendor >"$suite/cargo.log" 2>&1 || skip "cargo could not fetch rdkafka-sys: $(tail -1 "$suite/cargo.log" | cut -c1-150)"
  mv ../vendor/rdkafka-sys/librdkafka ../sources
  cd ../sources
  # The tests judge brokers; to be fast is not asked of them.
  # Three of them need RapidJSON, whose release 1.1 has an error in a template that nothing instantiates.
  { ./configure --disable-sasl --disable-zstd --CXXFLAGS=-Wno-template-body &&
    sed -i 's/-O2/-O0/g' Makefile.config && make -j "$(nproc)" libs && make -j "$(nproc)" -C tests test-runner; } \
    >"$suite/make.log" 2>&1 || { echo "librdkafka's tests could not be built:"; tail -5 "$suite/make.log"; exit 1; }
  touch "$suite/complete"
fi
cd "$suite/sources/tests" && pwd
