# The commands that users and CI rely on. What each does in detail stands in the scripts it calls.

CONFIGURATION ?= Release
# Without the SDK's greetings, which end in what looks like an error where the SDK cannot be written to.
export DOTNET_NOLOGO = 1
export DOTNET_SKIP_WORKLOAD_INTEGRITY_CHECK = 1

# Analyzers take longer than the compiler. They are heard where all is built at once: in the solution, by `make test`.
PUBLISH = dotnet publish -c $(CONFIGURATION) --use-current-runtime --no-self-contained -p:RunAnalyzers=false -v q --nologo

.PHONY: help sdk build plugin next-format test test-all soak fuzz demo demo-down bench images release crds format

help:
	@printf '%s\n' \
	  'make demo       the whole of it from nothing: on the reachable Kubernetes (KUBECONFIG or current context), else three members on loopback' \
	  'make demo-down  removes what demo left running' \
	  'make test       the tests that take ten minutes together; the last line counts them' \
	  'make test-all   every test, also of whole clusters beside etcd: half an hour' \
	  'make soak       the tests that search at random or under load, at their full length: some hours' \
	  'make fuzz       coverage-guided fuzzing of every parser of untrusted input: ten minutes for each of ten targets' \
	  'make bench      the store beside etcd, in ratios (BENCH_ARGS="--quick" for a short run)' \
	  'make next-format  out/store-next/store, the other side of the tests of upgrades' \
	  'make build      out/store/store and out/operator/store-operator' \
	  'make plugin     out/plugin/kubectl-storecluster, the kubectl plugin for this machine' \
	  'make images     out/images/store.tar and out/images/operator.tar' \
	  'make release VERSION=1.2.3  out/release: images for both architectures, chart, plugin, bills of materials, checksums' \
	  'make crds       crds/ and the chart'\''s copy, after a change of the API types' \
	  'make format     formats the C# code; continuous integration checks it'

build: sdk
	@echo 'Compiling the store to a native program: 2 to 5 minutes on two cores'
	@CONFIGURATION=$(CONFIGURATION) .ci/publish-store out/store
	@echo 'out/store/store is there. The operator follows: half a minute'
	@$(PUBLISH) operator/Operator.Controller -o out/operator
	@echo 'out/operator/store-operator is there'

plugin: sdk
	@CONFIGURATION=$(CONFIGURATION) .ci/publish-plugin out/plugin
	@echo 'Copy out/plugin/kubectl-storecluster to a directory on your PATH'

# The next version as far as its format on disk goes, for the tests of upgrades; objects of its own, so that it does not disturb the others.
next-format:
	dotnet build store/Store -c $(CONFIGURATION) -p:NextFormat=true -p:RunAnalyzers=false -v q --nologo --artifacts-path out/next-format -o out/store-next

test: sdk
	@.ci/test

test-all: export LENGTH = all
test-all: test

# Each of these variables stands in tests/README.md, with the length that `make test-all` takes.
soak: export SIMULATION_SEEDS ?= 10000
soak: export STORE_RAFT_SEEDS ?= 4000
soak: export WATCH_SEEDS ?= 3000
soak: export BACKUP_SEEDS ?= 100
soak: export DIFFERENTIAL_REQUESTS ?= 100000
soak: export FAULT_SECONDS ?= 600
soak: export SNAPSHOT_KILLS ?= 20
soak: export BIT_FLIPS ?= 200
soak: export SNAPSHOT_FAULT_CYCLES ?= 10
soak: export RANGE_MEMORY_MIB ?= 1024
soak: export MEMORY_SECONDS ?= 1800
soak: export SALVAGE_SEEDS ?= 3000
soak: export FUZZ_CASES ?= 2000
soak: export CONNECTION_BURST ?= 8000
soak: export TLS_ROTATIONS ?= 30
soak: export CRASH_STRIDE ?= 1
soak: export STALE_VIEW_SEEDS ?= 20
soak: export FLEET ?= 200
soak: export FLEET_REST_SECONDS ?= 600
soak: export SPEC_WALKS ?= 50
soak: export APPLY_WALKS ?= 100
soak: export RESTORE_WALKS ?= 50
soak: export HOSTILE_SECONDS ?= 60
soak: export EXPLICIT ?= on
soak: export SUITE_MINUTES ?= 600
soak: test-all fuzz

fuzz: sdk
	dotnet build tests/Store.Fuzz -c Release -p:RunAnalyzers=false -v q --nologo
	@.ci/fuzz

sdk:
	@.ci/sdk

demo:
	@.ci/demo up

demo-down:
	@.ci/demo down

bench: build
	dotnet run --project tests/Benchmarks -c $(CONFIGURATION) -- $(BENCH_ARGS)

images:
	@.ci/images

release:
	@.ci/release "$(VERSION)"

crds:
	dotnet run --project operator/Operator.Controller -- crds crds charts/store-operator/crd-bases

format:
	dotnet tool restore >/dev/null
	dotnet csharpier format .

.DEFAULT:
	@echo "There is no target '$@'. These are there:"; $(MAKE) --no-print-directory help; exit 2
