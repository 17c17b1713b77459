using Xunit;

namespace Operator.Tests;

/// <summary>Compares the protocols, CRDs, flags and metrics with those of each release in tests/releases.</summary>
public sealed class PublicInterfaceTests
{
    const string FileName = "interface.txt";

    /// <summary>Only <c>store console</c> receives this message, from the pages of the same executable.</summary>
    const string PrivateMessage = "field storecluster.console.PlanRequest.";

    /// <summary>With WRITE_FIXTURES set to a version, the test first saves the interface of that version.</summary>
    [Fact]
    public void Nothing_that_was_released_has_been_removed_or_changed()
    {
        var current = PublicInterface.Current;
        if (Environment.GetEnvironmentVariable("WRITE_FIXTURES") is { } version)
            File.WriteAllLines(Repository.At("tests/releases", version, FileName), current);
        var releases = Directory.GetDirectories(Repository.At("tests/releases"));

        Assert.NotEmpty(releases);
        Assert.All(releases, release =>
        {
            var broken = File.ReadLines(Path.Combine(release, FileName))
                .Except(current)
                .Where(fact => !fact.StartsWith(PrivateMessage, StringComparison.Ordinal))
                .Where(fact => !PublicInterface.IsRelaxed(fact, current))
                .ToList();
            Assert.True(broken is [], $"These facts are no longer true:\n{string.Join('\n', broken)}");
        });
    }
}
