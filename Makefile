# Entry points for users and CI. Most targets delegate to the scripts in .ci.

CONFIGURATION ?= Release
# Suppress the SDK's first-run messages, which include a misleading error if the SDK directory is read-only.
export DOTNET_NOLOGO = 1
export DOTNET_SKIP_WORKLOAD_INTEGRITY_CHECK = 1

# Analyzers are slower than the compiler, so they run only once, when `make test` builds the whole solution.
PUBLISH = dotnet publish -c $(CONFIGURATION) --use-current-runtime --no-self-contained -p:RunAnalyzers=false -v q --nologo

.PHONY: help sdk build plugin next-format test test-all soak fuzz demo demo-down demo-tenants bench images release crds pictures format

help:
	@printf '%s\n' \
	  'make demo         Run the demo on the current Kubernetes context, or with three local members' \
	  'make demo-down    Stop the demo and delete its data' \
	  'make demo-tenants Show tenant isolation, quotas and restore on three temporary local members' \
	  'make test         Run the short test suite (about 10 minutes)' \
	  'make test-all     Run all tests, including end-to-end and etcd comparison tests (about 30 minutes)' \
	  'make test-k3s     Run all tests with K3s in Docker, as the GitHub workflow does (requires root)' \
	  'make soak         Run the randomized and load tests at full length (several hours)' \
	  'make fuzz         Fuzz all parsers of untrusted input (10 targets, 10 minutes each)' \
	  'make bench        Benchmark against etcd with TLS (13 minutes; BENCH_ARGS="--help" lists the options)' \
	  'make next-format  Build out/store-next/store with the next on-disk format, for the upgrade tests' \
	  'make build        Build out/store/store and out/operator/store-operator' \
	  'make plugin       Build the kubectl plugin for this platform as out/plugin/kubectl-storecluster' \
	  'make images       Build the container images in out/images: store.tar, operator.tar and etcd.tar (kubeadm)' \
	  'make release      Build binaries, images, charts, plugin and SBOMs in out/release (set VERSION=1.2.3)' \
	  'make lint         Check the lock files, scripts, workflows and formatting (requires micromamba)' \
	  'make crds         Regenerate the CRDs in crds/ and in the Helm chart after changing the API types' \
	  'make pictures     Regenerate the diagram, chart and screenshot of the README' \
	  'make console-libraries  Bundle the npm packages of the web console after changing their versions' \
	  'make kubernetes-schema  Add the kinds and fields of the latest Kubernetes version, for history and undo' \
	  'make format       Format the C# code (CI checks the formatting)'

build: sdk
	@echo 'Building the store as a native executable (2 to 5 minutes on two cores)'
	@CONFIGURATION=$(CONFIGURATION) .ci/publish-store out/store
	@echo 'Built out/store/store. Building the operator (about 30 seconds)'
	@$(PUBLISH) operator/Operator.Controller -o out/operator
	@echo 'Built out/operator/store-operator'

plugin: sdk
	@CONFIGURATION=$(CONFIGURATION) .ci/publish-plugin out/plugin
	@echo 'Copy out/plugin/kubectl-storecluster to a directory on your PATH'

# Builds a store with the next on-disk format for the upgrade tests. A separate artifacts path keeps it from interfering
# with the regular build.
next-format:
	dotnet build store/Store -c $(CONFIGURATION) -p:NextFormat=true -p:RunAnalyzers=false -v q --nologo --artifacts-path out/next-format -o out/store-next

test: sdk
	@.ci/test

test-all: export LENGTH = all
test-all: test

# tests/README.md documents these variables and the values that `make test-all` uses.
soak: export SIMULATION_SEEDS ?= 10000
soak: export PAIR_SEEDS ?= 1000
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
soak: export DRIFT_STRIDE ?= 1
soak: export FLEET ?= 200
soak: export FLEET_REST_SECONDS ?= 600
soak: export SPEC_WALKS ?= 50
soak: export APPLY_WALKS ?= 100
soak: export RESTORE_WALKS ?= 50
soak: export HOSTILE_SECONDS ?= 60
soak: export KUBEADM_HOSTS ?= 3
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

demo-tenants:
	@.ci/demo tenants

bench: build
	dotnet run --project tests/Benchmarks -c $(CONFIGURATION) -- $(BENCH_ARGS)

images:
	@.ci/images

release:
	@.ci/release "$(VERSION)"

# The GitHub workflows call these targets.
.PHONY: lint test-k3s check-release publish
lint: sdk
	@.ci/lint

test-k3s: sdk
	@.ci/test-k3s

check-release:
	@.ci/check-binary out/release/store-$(VERSION)-linux-$(ARCH) out/release/librocksdb-$(VERSION)-linux-$(ARCH).so

publish:
	@.ci/publish "$(VERSION)"

crds:
	dotnet run --project operator/Operator.Controller -- crds crds charts/store-operator/crd-bases

pictures:
	@.ci/pictures

.PHONY: kubernetes-schema
kubernetes-schema:
	@.ci/kubernetes-schema

.PHONY: console-libraries
console-libraries:
	@.ci/console-libraries

format:
	dotnet tool restore >/dev/null
	dotnet csharpier format .

.DEFAULT:
	@echo "Unknown target '$@'. Available targets:"; $(MAKE) --no-print-directory help; exit 2
