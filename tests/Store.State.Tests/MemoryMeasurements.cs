using Xunit;

namespace Store.State.Tests;

/// <summary>Tests that read the garbage collector's counters run alone, because other tests affect them.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class MemoryMeasurements;
