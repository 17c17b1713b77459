using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

public sealed class ExtraArgumentTests
{
    [Fact]
    public void Flags_are_passed_to_the_store() =>
        Assert.Contains(
            "--pre-vote",
            ServerArguments.Of(new StoreClusterSpec { Server = new ServerSpec { ExtraArgs = ["--pre-vote"] } })
        );

    [Fact]
    public void Fields_that_are_named_instead_are_there() =>
        Assert.Empty(ExtraArguments.Taken.Values.OfType<string>().Except(SpecField.All.Select(field => field.Name)));

    /// <summary>A flag that is added to members tomorrow cannot be given twice.</summary>
    [Theory]
    [InlineData("everything")]
    [InlineData("tls")]
    [InlineData("tls-cert-manager")]
    public void Every_flag_that_members_have_is_refused(string golden)
    {
        var flags = File.ReadLines(Repository.At("tests", "Operator.Tests", "Golden", golden, "manifests.yaml"))
            .Select(line => line.Trim())
            .Where(line => line.StartsWith("- \"--", StringComparison.Ordinal))
            .Select(line => line[3..^1])
            .ToList();
        Assert.NotEmpty(flags);
        Assert.All(flags, flag => Assert.Matches(ExtraArguments.Matching(ExtraArguments.Taken.Keys), flag));
    }
}
