using Xunit.Sdk;
using Xunit.v3;

// Members use real election timeouts, so two clusters must not compete for the CPU.
[assembly: Parallelization(Mode = ParallelMode.None)]
