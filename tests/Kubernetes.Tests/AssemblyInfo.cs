using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: Tier2]
[assembly: AssemblyFixture(typeof(LocalS3))]

// The tests share clusters, and some of them stop nodes or the operator.
[assembly: Parallelization(Mode = ParallelMode.None)]
[assembly: TestCollectionOrderer<Kubernetes.Tests.NameOrderer>]
[assembly: TestClassOrderer<Kubernetes.Tests.NameOrderer>]
[assembly: TestMethodOrderer<Kubernetes.Tests.NameOrderer>]
[assembly: TestCaseOrderer<Kubernetes.Tests.NameOrderer>]
