using Xunit.Sdk;
using Xunit.v3;

// Members use real election timeouts, so two clusters must not compete for the CPU.
[assembly: Tier2]
[assembly: Parallelization(Mode = ParallelMode.None)]
