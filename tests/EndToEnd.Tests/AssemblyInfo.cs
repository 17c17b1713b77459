using Xunit.Sdk;
using Xunit.v3;

[assembly: Tier2]
[assembly: Xunit.AssemblyFixture(typeof(LocalS3))]

// Each test runs its own servers, so parallel tests would only compete for CPU.
[assembly: Parallelization(Mode = ParallelMode.None)]
