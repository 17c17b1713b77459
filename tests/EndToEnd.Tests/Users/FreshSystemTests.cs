using Xunit;

namespace EndToEnd.Tests;

/// <summary>Runs the README's first commands as an ordinary user on a new Debian system with only the SDK.</summary>
[Soak(Shard.FreshDebian)]
public sealed class FreshSystemTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("demo", "Left running")]
    [InlineData("test", "Passed!")]
    public async Task A_make_target_passes(string target, string expected)
    {
        Prerequisite.RequireRoot("Creating a chroot");
        var result = await Shell.RunAsync(
            Repository.At("tests/environments/fresh/run"),
            ["make", target],
            null,
            TimeSpan.FromMinutes(25),
            cancellationToken: TestContext.Current.CancellationToken
        );
        output.WriteLine(result.Output);
        Assert.Contains(expected, result.Succeeded().Output, StringComparison.Ordinal);
    }
}
