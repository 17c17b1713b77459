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
            ServerArguments.Build(new StoreClusterSpec { Server = new ServerSpec { ExtraArgs = ["--pre-vote"] } })
        );

    [Fact]
    public void The_spec_fields_that_are_suggested_instead_of_reserved_flags_exist() =>
        Assert.Empty(ExtraArguments.Reserved.Values.OfType<string>().Except(SpecField.All.Select(field => field.Name)));

    /// <summary>
    /// When the operator starts to set a new flag, this test ensures that the flag is also rejected in extraArgs.
    /// </summary>
    [Theory]
    [InlineData("everything")]
    [InlineData("tls")]
    [InlineData("tls-cert-manager")]
    public void Every_flag_that_the_operator_sets_is_rejected_in_extraArgs(string golden)
    {
        var flags = File.ReadLines(Repository.At("tests", "Operator.Tests", "Golden", golden, "manifests.yaml"))
            .Select(line => line.Trim())
            .Where(line => line.StartsWith("- \"--", StringComparison.Ordinal))
            .Select(line => line[3..^1])
            .ToList();
        Assert.NotEmpty(flags);
        Assert.All(flags, flag => Assert.Matches(ExtraArguments.Matching(ExtraArguments.Reserved.Keys), flag));
    }
}
