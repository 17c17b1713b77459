using Xunit;

namespace Store.Fuzz.Tests;

/// <summary>Runs coverage-guided fuzzing briefly. <c>make fuzz</c> runs it for longer.</summary>
[Soak(Shard.Fuzzing)]
public sealed class FuzzingTests
{
    [Fact]
    public async Task No_target_has_a_finding()
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal) { ["FUZZ_SECONDS"] = "45" };
        var result = await Shell.RunAsync(
            Repository.At(".ci/fuzz"),
            [],
            variables,
            TimeSpan.FromMinutes(20),
            cancellationToken: TestContext.Current.CancellationToken
        );
        result.Succeeded();
    }
}
