# The commands a person needs. `make` alone lists them.
BUILD  := build/release
PREFIX ?= /usr/local
# JOBS=n sets the number of compilers; by default it follows the cores and the memory.
export JOBS
# The Debian packages of a command: $(call install,test lint) installs those of the build and of two more lists.
install = tools/dev/packages.sh tools/dev/debian-packages.txt $(1:%=tools/dev/debian-packages-%.txt)
# Most process tests wait more than they compute, so there are more of them at once than cores.
WORKERS ?= 7

.PHONY: help
help:
	@echo 'To try and install Dohle:'
	@echo '  make run          install the Debian packages needed, build, start a broker on localhost:9092 with data in ./data, then all servers; SAMPLE=0: no sample data'
	@echo '  make cluster      three nodes, localhost:9092 to 9094; one is killed, and nothing is missing. GROW=1 adds a fourth; SECURE=1 adds TLS, SCRAM and ACLs'
	@echo '  make NAME-demo    connect (between two databases), mirror (a failover), streams (a word count) or tiered (an object store)'
	@echo '  make install      install below PREFIX ($(PREFIX))'
	@echo '  make package      Debian packages in build/packages; also `make wheel` for Python, and `make image` (IMAGE=name) for containers'
	@echo 'To work on it:'
	@echo '  make packages     install the Debian packages of the build; the other commands install what they need'
	@echo '  make build        build the release binary; bin/ works with it'
	@echo '  make test         each component end to end, a failover and the core unit tests; MODULE=storage: the unit tests of one folder of src/, or of apps'
	@echo '  make check        the same, then all other unit tests, the simulation and more end-to-end tests. LIST=ci, gate or another list of docs/development/TESTING.md'
	@echo '  make lint         the lint, with clang-tidy'
	@echo '  make format       clang-format and ruff; writes docs/CONFIGURATION.md and the version of the chart'
	@echo '  make sim          simulated scenarios: SEEDS=n, FIRST=s, SCENARIO=x, SEED=s, BRIEF=1'
	@echo '  make fuzz         search with libFuzzer for SECONDS=60 in total, over all targets or TARGET=x'
	@echo '  make bench        the full benchmarks, about four hours: SUITE=x for one, RESUME=1 to continue. `make bench-report` puts the results into docs/'
	@echo '  make docs         the manual as a searchable site, with the API reference, in build/docs'
	@echo '  make release      the tarball, libraries, packages, wheel, symbols, chart, licences and checksums, in build/dist'
	@echo '  make clean        remove build/; ./data stays'

# The last three are steps of other targets and of tools/dev/ci_plan.py.
.PHONY: packages test-packages lint-packages interop-packages
packages:
	@$(call install)
test-packages:
	@$(call install,test)
lint-packages:
	@$(call install,lint)
interop-packages:
	@$(call install,test servers sanitize interop release docs)

.PHONY: build
build: packages
	@tools/dev/build.py dohle

.PHONY: run
run:
	@tools/dev/native_or_container.sh tools/dev/run.sh

.PHONY: cluster
cluster: build
	@SECURE=$(SECURE) GROW=$(GROW) tools/dev/cluster.sh

.PHONY: connect-demo mirror-demo streams-demo tiered-demo
streams-demo: all
connect-demo mirror-demo streams-demo tiered-demo: build
	@tools/dev/$(subst -,_,$@).sh

# Each worker would take seconds to collect all files.
smoke_files = $(sort $(shell grep -rlE --include run --include 'test_*.py' '(mark\.|pytest:.*)smoke' tests))
module_folders := apps $(patsubst %/CMakeLists.txt,%,$(wildcard src/*/CMakeLists.txt))
module_folder = $(filter $(MODULE:/=) src/$(MODULE:/=),$(module_folders))

# CMake runs again, because a package for the tests may have been installed since. pytest builds, after it has reported missing prerequisites.
.PHONY: test
test: test-packages
ifdef MODULE
	$(if $(filter 1,$(words $(module_folder))),,$(error MODULE must be one of: $(sort $(notdir $(module_folders)))))
	@tools/dev/build.py --configure unit_tests_of_$(notdir $(module_folder))
	@ctest --test-dir $(BUILD)/$(module_folder) --parallel $$(nproc) --output-on-failure --no-tests=error --label-exclude bench
else
	@tools/dev/build.py --configure build.ninja
	@tests/run --verbose --numprocesses $(WORKERS) --junitxml $(BUILD)/reports/test.xml -m 'smoke and not other_shards' $(smoke_files)
	@echo 'Passed. For all unit tests, the simulation and more end-to-end tests, run: make check'
endif

LIST ?= short
# The jobs have no terminal on which sudo could ask for a password.
.PHONY: check
check: $(if $(filter short,$(LIST)),test-packages,$(if $(filter gate-status,$(LIST)),,lint-packages interop-packages))
	@exec python3 tools/dev/ci.py $(LIST)

SEEDS ?= 400
.PHONY: sim
sim: packages
	@tools/dev/build.py dohle_simulator
	@python3 tests/scenarios/simulate.py --seeds $(SEEDS) $(if $(FIRST),--first $(FIRST)) $(if $(BRIEF),--brief) \
	  $(if $(SCENARIO),--scenario $(SCENARIO)) $(if $(SEED),--seed $(SEED))

.PHONY: bench
bench: build
	@$(call install,test servers bench)
	@$(if $(SUITE)$(RESUME),,rm -rf build/bench)
	@tools/dev/build.py --configure tier_programs
	@DOHLE_BENCH=full DOHLE_BENCH_RESUME=$(RESUME) tests/run --capture no --timeout 0 -k 'not shards4' $(or $(SUITE:%=tests/bench/%),tests/bench)

.PHONY: bench-report
bench-report:
	@python3 tests/bench/report.py

# In a build directory of its own, so that it can run beside the tests.
.PHONY: lint
lint: lint-packages
	@cmake --preset release -B build/lint --log-level=warning >/dev/null
	@cmake --build build/lint --target dohle_generated dohle_precompiled_product dohle_precompiled_no_exceptions dohle_precompiled_tests -- --quiet
	@python3 -m tools.tidy --self-test --build build/lint

.PHONY: fuzz
fuzz:
	@$(call install,sanitize)
	@tools/dev/fuzz.py --seconds $(or $(SECONDS),60) $(addprefix --target ,$(TARGET))

.PHONY: format
format:
	@python3 -m tools.tidy --format

# The node with its tools, and the client library.
.PHONY: all
all: build
	@tools/dev/build.py dohle_library dohle_streams_library

.PHONY: install
install: all
	DESTDIR="$(DESTDIR)" cmake --install $(BUILD) --prefix "$(PREFIX)"

.PHONY: package
package: all
	packaging/debian/build.sh $(BUILD) build/packages $(VERSION)

.PHONY: wheel
wheel: build
	rm -rf build/wheel
	packaging/wheel/build.sh build/wheel

IMAGE ?= dohle
.PHONY: release
release: all
	@$(call install,release)
	rm -rf build/dist
	packaging/release.sh $(BUILD) build/dist

.PHONY: docs
docs:
	@tools/dev/packages.sh tools/dev/debian-packages-docs.txt
	@python3 -m tools.manual.build_site build/docs

# The image has Debian 12's libraries, so a program that was built on another system does not run in it.
.PHONY: image
image:
	@if grep -qsx VERSION_CODENAME=bookworm /etc/os-release; then $(call install) && tools/dev/build.py dohle && docker/build.sh $(BUILD)/dohle $(IMAGE); \
	else docker/build.sh --compile $(IMAGE); fi

.PHONY: clean
clean:
	rm -rf build
