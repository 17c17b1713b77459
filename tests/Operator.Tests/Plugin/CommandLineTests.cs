using System.CommandLine;
using System.Globalization;
using Operator.Cli.Commands;
using Xunit;

namespace Operator.Tests;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("48212", null, 48212L)]
    [InlineData("2026-11-27T20:34:00Z", "2026-11-27T20:34:00Z", null)]
    [InlineData("2026-11-27T21:34:00.250+01:00", "2026-11-27T20:34:00.25Z", null)]
    [InlineData("2026-11-27 20:34:00.000000001 +0000 UTC", "2026-11-27T20:34:00Z", null)]
    [InlineData("20261127T203400Z", "2026-11-27T20:34:00Z", null)]
    public void A_recovery_point_is_a_revision_or_a_time_in_UTC(string text, string? time, long? revision) =>
        Assert.Equal(new RecoveryPoint(time, revision), ParseAt(text));

    [Fact]
    public void An_age_is_converted_to_a_time()
    {
        var earliest = DateTimeOffset.UtcNow.AddHours(-2).AddSeconds(-1);
        var time = DateTimeOffset.Parse(ParseAt("2h").Time!, CultureInfo.InvariantCulture);
        Assert.InRange(time, earliest, DateTimeOffset.UtcNow.AddHours(-2));
    }

    [Theory]
    [InlineData("restore-cluster orders --at yesterday")]
    [InlineData("restore-tenant shop --at 9999999d")]
    [InlineData("restore-cluster orders --at 25:61")]
    [InlineData("status orders -o yaml")]
    public void An_invalid_value_is_rejected(string line) => Assert.Single(Cli.Plugin.Parse(line.Split(' ')).Errors);

    [Fact]
    public void A_suggested_command_has_the_same_context_and_namespace_but_no_secret()
    {
        var parsed = Cli.Plugin.Parse([
            "status",
            "orders",
            "-n",
            "shop",
            "--context",
            "it's east",
            "--token",
            "secret",
        ]);
        Assert.Equal(
            @"kubectl storecluster resume orders --namespace=shop '--context=it'\''s east'",
            new Cli.Commands.Invocation(parsed, CancellationToken.None).Kubectl.Suggest("resume", "orders")
        );
    }

    [Fact]
    public void The_help_lists_every_command_under_a_task()
    {
        var help = Help("--help");
        Assert.Matches("Back up and restore:\n  backup .*\n  restore-cluster ", help);
        Assert.All(Cli.Plugin.Parse([]).RootCommandResult.Command.Subcommands, command =>
            Assert.Contains($"\n  {command.Name} ", help, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void The_help_of_a_command_needs_no_arguments() =>
        Assert.Contains("--at <WHEN>", Help("restore-cluster", "--help"), StringComparison.Ordinal);

    static RecoveryPoint ParseAt(string text) =>
        Cli.Plugin.Parse(["restore-cluster", "orders", "--at", text]).GetRequiredValue(RestoreCommand.At);

    static string Help(params string[] arguments)
    {
        var parsed = Cli.Plugin.Parse(arguments);
        Assert.Empty(parsed.Errors);
        using var output = new StringWriter();
        Assert.Equal(0, parsed.Invoke(new InvocationConfiguration { Output = output }));
        return output.ToString();
    }
}
