# Entry points for users and CI. Most targets delegate to the scripts in .ci.

CONFIGURATION ?= Release
# Suppress the SDK's first-run messages, which include a misleading error if the SDK directory is read-only.
export DOTNET_NOLOGO = 1
export DOTNET_SKIP_WORKLOAD_INTEGRITY_CHECK = 1
# The compiler and the formatter exit before profile-guided optimization repays the cost of its instrumentation.
export DOTNET_TieredPGO = 0

# Analyzers are slower than the compiler, so they run only for tiers 2 and 3, or with ANALYZE=true.
ANALYZE ?= false
PUBLISH = dotnet publish -c $(CONFIGURATION) --use-current-runtime --no-self-contained -p:RunAnalyzers=false -v q --nologo

.PHONY: help sdk build plugin upgrade-binaries test test-integration test-prerequisites soak fuzz demo demo-down demo-tenants bench images release crds pictures format

help:
	@printf '%s\n' \
	  'make demo         Run the demo on the current Kubernetes context, or with three local members' \
	  'make demo-down    Stop the demo and delete its data' \
	  'make demo-tenants Show tenant isolation, quotas and restore on three temporary local members' \
	  'make test         Run the tests that need only the SDK (tier 1)' \
	  'make test-integration  Run the tests with etcd, S3 and Kubernetes (tier 2; requires Debian and root)' \
	  'make soak         Run the long tests (tier 3): one shard with SHARD=name, or all of them' \
	  'make test-prerequisites  Install the programs that tiers 2 and 3 need' \
	  'make test-k3s     Run the demo on K3s in Docker (requires root)' \
	  'make fuzz         Fuzz all parsers of untrusted input (10 targets, 10 minutes each)' \
	  'make bench        Benchmark against etcd with TLS (13 minutes; BENCH_ARGS="--help" lists the options)' \
	  'make upgrade-binaries  Build the release that the upgrade tests start from' \
	  'make build        Build out/store/store and out/operator/store-operator' \
	  'make plugin       Build the kubectl plugin for this platform as out/plugin/kubectl-storecluster' \
	  'make images       Build the container images in out/images: store.tar, operator.tar and etcd.tar (kubeadm)' \
	  'make release      Build binaries, images, charts, plugin and SBOMs in out/release (set VERSION=1.2.3)' \
	  'make fixtures     Write the compatibility fixtures of a new version (set VERSION=1.2.3)' \
	  'make site         Build the documentation site in out/site (requires micromamba and Node.js 26)' \
	  'make lint         Check the lock files, scripts, workflows, JavaScript, formatting and site (same requirements)' \
	  'make crds         Regenerate the CRDs in crds/ and in the Helm chart after changing the API types' \
	  'make pictures     Regenerate the diagram, charts and screenshot of the documentation' \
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

upgrade-binaries: sdk
	@.ci/upgrade-binaries

# tests/releases/README.md describes the fixtures.
.PHONY: fixtures
fixtures: build
	@test -n "$(VERSION)" -a -z "$$(git status --porcelain)" || { echo 'Set VERSION, and commit all changes'; exit 2; }
	WRITE_FIXTURES=$(VERSION) TEST_TIER=upgrades STORE_BIN=$(CURDIR)/out/store/store \
	  dotnet run --project tests/EndToEnd.Tests -c $(CONFIGURATION) -- --filter-class '*.FixtureTests'
	WRITE_FIXTURES=$(VERSION) \
	  dotnet run --project tests/Operator.Tests -c $(CONFIGURATION) -- --filter-class '*.PublicInterfaceTests'
	git rev-parse HEAD >tests/releases/$(VERSION)/commit

# tests/README.md describes the three tiers. ARGS contains options for the suites, such as filters.
test: sdk
	dotnet build tests/tier1.slnf -c $(CONFIGURATION) -p:RunAnalyzers=$(ANALYZE) -v q --nologo
	dotnet test --solution tests/tier1.slnf -c $(CONFIGURATION) --no-build --max-parallel-test-modules 2 --results-directory out/test/1 $(ARGS)

test-integration: sdk
	@.ci/test 2 $(ARGS)

soak: sdk
	@.ci/test $(or $(SHARD),all) $(ARGS)

test-prerequisites:
	@tests/environments/install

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
	STORE_BIN=$(CURDIR)/out/store/store dotnet run --project tests/Benchmarks -c $(CONFIGURATION) -- $(BENCH_ARGS)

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
	@.ci/check-binary out/release/store-$(VERSION)-linux-$(ARCH).tar.gz

publish:
	@.ci/publish "$(VERSION)"

crds:
	dotnet run --project operator/Operator.Controller -- crds crds charts/store-operator/crd-bases

pictures:
	@.ci/pictures

.PHONY: site
site:
	@.ci/site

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
