using System.Diagnostics;
using Xunit;

namespace FaultySuite;

/// <summary>Tests that must fail a run. RunnerTests in Architecture.Tests selects one at a time.</summary>
public sealed class Faults
{
    [Fact]
    public void Passes() { }

    [Fact]
    public void FailsOnlyTheFirstTime()
    {
        var marker = Path.Combine(AppContext.BaseDirectory, "has-run");
        var hasRun = File.Exists(marker);
        File.WriteAllText(marker, "");
        Assert.True(hasRun);
    }

    [Fact]
    public void FailsWithAControlCharacter() => Assert.Fail("\u0001");

    [Fact]
    public void IsKilled() => Process.GetCurrentProcess().Kill();

    [Fact]
    public void ExitsSuccessfully() => Environment.Exit(0);

    [Fact]
    public void IsSkipped() => Assert.Skip("A prerequisite is missing.");

    [Fact(Explicit = true)]
    public void IsExplicit() { }

    [Fact]
    public async Task FailsAfterItsServerHasExited()
    {
        using var server = new LoggedProcess("the server", new("sh", ["-c", "echo last words; exit 3"]));
        Assert.Equal(0, await server.WaitForExitAsync(Wait.DefaultTimeout));
    }
}

/// <summary>A class that is in tier 3, but in no shard.</summary>
[Trait(Selection.TierTrait, "3")]
public sealed class Unselected
{
    [Fact]
    public void IsInNoTier() { }
}
