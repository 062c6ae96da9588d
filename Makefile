# The commands a person needs. `make` alone lists them.
BUILD  := build/release
PREFIX ?= /usr/local
# JOBS=n sets the number of compilers; by default it follows the cores and the memory.
export JOBS
# The Debian packages of a command: $(call install,test lint) installs those of the build and of two more lists.
install = tools/dev/packages.sh tools/dev/debian-packages.txt $(1:%=tools/dev/debian-packages-%.txt)
# Most process tests wait more than they compute, so there are more of them at once than cores.
WORKERS ?= 7
# $(call pytest,NAME,MARKERS) runs the tests with these markers side by side, and writes NAME.xml.
pytest = tests/run --verbose --numprocesses $(WORKERS) --junitxml $(BUILD)/reports/$(1).xml -m '$(2)'
# The same, followed by those that must have the machine to themselves. A third argument goes to pytest.
pytest_then_alone = $(call pytest,$(1),$(2) and not alone) $(3); status=$$?; [ $$status -le 1 ] && \
  $(call pytest,$(1)-alone,$(2) and alone) $(3) --numprocesses 0 && exit $$status
unlimited := --capture no --timeout 0
# CMake runs again, because a package for the tests may have been installed since.
build_for_tests = tools/dev/build.py --configure tier_programs
# The same, but pytest builds, after it has reported missing prerequisites.
configure_for_tests = tools/dev/build.py --configure build.ninja

.PHONY: help
help:
	@echo 'make run        install the Debian packages needed, build, start a broker on localhost:9092 with data in ./data, then all servers; SAMPLE=0: no sample data'
	@echo 'make cluster    the same with three nodes, localhost:9092 to 9094, data in ./data/cluster; one is killed, and nothing is missing'
	@echo 'make cluster GROW=1     the same, and then the balancer fills a fourth node'
	@echo 'make cluster SECURE=1   the same with TLS, SCRAM and ACLs, in ./data/secure-cluster; wrong users are rejected'
	@echo 'make connect-demo   a growing table from one PostgreSQL to another, by a Connect worker'
	@echo 'make mirror-demo    two clusters and a mirror; the first is killed, and a consumer group continues on the second'
	@echo 'make streams-demo   two instances of a word count; one is killed, and the counts stay exact'
	@echo 'make tiered-demo    a topic that outgrows its disk into an object store, and a new broker that copies only its tail'
	@echo 'make test       each component end to end, a cluster that loses its leader, and the unit tests of storage, replication and the quorum'
	@echo 'make test-all   the same, then all other unit tests, the simulation and more end-to-end tests'
	@echo 'make test MODULE=storage   build and run the unit tests of one folder of src/, or of apps'
	@echo "make test-interop   the long tiers: third-party clients, Apache Kafka, databases, faults on real nodes, planted bugs"
	@echo 'make build      build the release binary; bin/ works with it'
	@echo 'make bench      the full benchmarks, about four hours: SUITE=x for one, RESUME=1 to continue'
	@echo 'make bench-report   put their results into docs/PERFORMANCE.md, the guides and docs/speed.svg'
	@echo 'make sim        simulated scenarios: SEEDS=n, FIRST=s, SCENARIO=x, SEED=s, BRIEF=1'
	@echo 'make mutants    plant bugs, one at a time, and check that the scenarios catch each'
	@echo 'make lint       the lint, with clang-tidy'
	@echo 'make java-host  compile the host of Java plug-ins, with warnings as errors; needs a JDK and Maven'
	@echo 'make sanitize   unit tests, scenarios and real nodes under the address and undefined-behaviour, then the thread sanitizer'
	@echo 'make fuzz       search with libFuzzer for SECONDS=60 in total, over all targets or TARGET=x'
	@echo 'make test-long  TIER=extra, shards, sanitizers, mutants, seeds, fuzz, crash, kafka, librdkafka, releases, connectors, upgrade, pods, arm64, distributions or soak; hours'
	@echo 'make release-check    all of CI and every long tier, except those that have passed on this commit; days. TIER=x runs one'
	@echo 'make release-status   print the commit on which each of those last passed'
	@echo 'make format     clang-format and ruff over the sources that the lint checks; writes docs/CONFIGURATION.md and the version of the chart'
	@echo 'make install    install below PREFIX ($(PREFIX))'
	@echo 'make package    Debian packages of the node and of the client library, in build/packages'
	@echo 'make wheel      the Python package with the program and a pytest plug-in, in build/wheel'
	@echo 'make release    the tarball, libraries, packages, wheel, symbols, chart, licences and checksums, in build/dist'
	@echo 'make docs       the manual as a searchable site, with the API reference, in build/docs'
	@echo 'make image      a container image called dohle (IMAGE=name), by docker or podman'
	@echo 'make packages   install the Debian packages of the build; test-packages, lint-packages, interop-packages: also those of that command'
	@echo 'make clean      remove build/; ./data stays'

.PHONY: packages test-packages lint-packages interop-packages
packages:
	@$(call install)
test-packages:
	@$(call install,test)
lint-packages:
	@$(call install,lint)
interop-packages:
	@$(call install,test servers sanitize interop release docs)

.PHONY: configure
configure: packages
	@test -f $(BUILD)/build.ninja || cmake --preset release

.PHONY: build
build: packages
	@tools/dev/build.py dohle

.PHONY: run
run:
	@tools/dev/native_or_container.sh tools/dev/run.sh

.PHONY: cluster
cluster: build
	@SECURE=$(SECURE) GROW=$(GROW) tools/dev/cluster.sh

.PHONY: connect-demo
connect-demo: build
	@tools/dev/connect_demo.sh

.PHONY: mirror-demo
mirror-demo: build
	@tools/dev/mirror_demo.sh

.PHONY: tiered-demo
tiered-demo: build
	@tools/dev/tiered_demo.sh

.PHONY: streams-demo
streams-demo: all
	@tools/dev/streams_demo.sh

# Each worker would take seconds to collect all files.
smoke_files = $(sort $(shell grep -rlE --include run --include 'test_*.py' '(mark\.|pytest:.*)smoke' tests))
module_folders := apps $(patsubst %/CMakeLists.txt,%,$(wildcard src/*/CMakeLists.txt))
module_folder = $(filter $(MODULE:/=) src/$(MODULE:/=),$(module_folders))

.PHONY: test
test: test-packages
ifdef MODULE
	$(if $(filter 1,$(words $(module_folder))),,$(error MODULE must be one of: $(sort $(notdir $(module_folders)))))
	@tools/dev/build.py --configure unit_tests_of_$(notdir $(module_folder))
	@ctest --test-dir $(BUILD)/$(module_folder) --parallel $$(nproc) --output-on-failure --no-tests=error --label-exclude bench
else
	@$(configure_for_tests)
	@$(call pytest,test,smoke and not other_shards) $(smoke_files)
	@$(if $(filter test-all,$(MAKECMDGOALS)),,echo 'Passed. For all unit tests, the simulation and more end-to-end tests, run: make test-all')
endif

# These tiers have programs of their own, which are compiled while the other tiers run.
compiled_tiers := tests/unit tests/scenarios

.PHONY: test-all
test-all: test
ifndef MODULE
	@nice tools/dev/build.py unit_tests dohle_simulator & builder=$$!; \
	$(call pytest,test-all,short and not other_shards) --no-build $(compiled_tiers:%=--ignore %); status=$$?; \
	[ $$status -le 1 ] || { kill $$builder; exit $$status; }; \
	wait $$builder && $(call pytest,test-compiled,short and not other_shards) --numprocesses 3 $(compiled_tiers) || exit; \
	[ $$status = 0 ] || { echo 'Tests of the first part failed: see above, or $(BUILD)/reports/test-all.xml.'; exit 1; }
endif

.PHONY: test-interop
test-interop: interop-packages
	@tools/dev/fetch_jars.sh
	@$(configure_for_tests)
	@$(call pytest_then_alone,interop,interop and not other_shards)

SEEDS ?= 400
.PHONY: sim
sim: packages
	@tools/dev/build.py dohle_simulator
	@python3 tests/scenarios/simulate.py --seeds $(SEEDS) $(if $(FIRST),--first $(FIRST)) $(if $(BRIEF),--brief) \
	  $(if $(SCENARIO),--scenario $(SCENARIO)) $(if $(SEED),--seed $(SEED))

TRIES ?= 500
.PHONY: mutants
mutants: packages
	cmake --preset release
	@tools/dev/build.py dohle_simulator dohle_planted dohle
	@python3 tests/scenarios/mutants.py --tries $(TRIES) $(if $(MUTANT),--mutant $(MUTANT))

.PHONY: bench
bench: build
	@$(call install,test servers bench)
	@$(if $(SUITE)$(RESUME),,rm -rf build/bench)
	@$(build_for_tests)
	@DOHLE_BENCH=full DOHLE_BENCH_RESUME=$(RESUME) tests/run $(unlimited) -k 'not shards4' $(or $(SUITE:%=tests/bench/%),tests/bench)

.PHONY: bench-report
bench-report:
	@python3 tests/bench/report.py

# In a build directory of its own, so that it can run beside the tests.
.PHONY: lint
lint: lint-packages
	@cmake --preset release -B build/lint --log-level=warning >/dev/null
	@cmake --build build/lint --target dohle_generated dohle_precompiled_product dohle_precompiled_no_exceptions dohle_precompiled_tests -- --quiet
	@python3 -m tools.tidy --self-test --build build/lint

.PHONY: java-host
java-host:
	@tests/run --no-build --quiet tests/builds/java_host

.PHONY: sanitize
sanitize: WORKERS = 4
sanitize:
	@$(call install,test servers sanitize)
	@$(call pytest_then_alone,asan,asan and not long,--preset asan --timeout 7200)
	@$(call pytest,tsan,tsan and not long) --preset tsan --timeout 7200

.PHONY: fuzz
fuzz:
	@$(call install,sanitize)
	@tools/dev/fuzz.py --seconds $(or $(SECONDS),60) $(addprefix --target ,$(TARGET))

# The command of each TIER; docs/development/TESTING.md describes them.
long_extra         = $(call pytest_then_alone,extra,long and not other_shards)
long_shards        = $(call pytest_then_alone,shards,other_shards)
long_connectors    = $(call pytest,connectors,connectors and other_shards)
long_sanitizers    = $(MAKE) sanitize
long_mutants       = $(MAKE) mutants
long_seeds         = $(MAKE) sim BRIEF=1 SEEDS=$(or $(DOHLE_SEEDS),100000) FIRST=$(or $(DOHLE_FIRST_SEED),1)
long_fuzz          = $(MAKE) fuzz SECONDS=$(or $(DOHLE_FUZZ_SECONDS),$$((900 * $$(find src apps -name '*_fuzz.cc' | wc -l))))
long_crash         = DOHLE_CRASH_SECONDS=$(or $(DOHLE_CRASH_SECONDS),3600) $(call for_hours,crash)
long_librdkafka    = $(call for_hours,compat/librdkafka) --script-argument all
long_kafka         = $(call for_hours,compat/kafka_tests) --script-argument all
long_releases      = $(call for_hours,compat/takeover_releases) --script-argument all
long_upgrade       = DOHLE_FROM="$(FROM)" $(call for_hours,upgrade)
long_pods          = $(call for_hours,pods)
long_soak          = $(call for_hours,soak)
long_arm64         = $(call for_hours,arm64) --no-build
long_distributions = $(call for_hours,distributions) --no-build
for_hours = tests/run $(unlimited) -k 'not shards1' tests/$(1)
all_long_tiers := $(sort $(patsubst long_%,%,$(filter long_%,$(.VARIABLES))))

.PHONY: test-long
test-long: $(if $(filter extra shards connectors crash kafka librdkafka releases upgrade pods soak,$(TIER)),interop-packages,test-packages)
	$(if $(long_$(TIER)),,$(error TIER must be one of: $(all_long_tiers)))
	@$(if $(DOHLE)$(filter sanitizers mutants seeds fuzz arm64 distributions,$(TIER)),,$(configure_for_tests))
	@$(long_$(TIER))

.PHONY: release-check release-status
# The tiers have no terminal on which sudo could ask for a password.
release-check: lint-packages interop-packages
	@python3 tools/dev/release_check.py $(TIER:%=--only %) ci $(all_long_tiers)
release-status:
	@python3 tools/dev/release_check.py --status ci $(all_long_tiers)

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
	@$(call install,release)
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
