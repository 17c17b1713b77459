using Store.Config;
using Xunit;

namespace Store.Server.Tests;

public class EtcdFlagTests
{
    public static TheoryData<string> Names =>
        [.. EtcdNames.Read("etcd-flags.txt").Select(flag => flag.Name.Split(' ')[0])];

    /// <summary>Passes each flag with its default value, like a script that sets etcd's defaults explicitly.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void Every_flag_of_etcd_3_5_to_3_8_is_accepted(string name)
    {
        Assert.True(FlagTable.ByName.TryGetValue(name, out var flag), $"--{name} is unknown");
        Assert.IsType<CommandLine.Serve>(
            CommandLine.Parse([$"--{name}={flag.Default}", "--advertise-client-urls=http://127.0.0.1:1"], _ => null)
        );
    }

    [Fact]
    public void The_help_text_of_every_ignored_flag_gives_a_reason() =>
        Assert.All(IgnoredFlags.All, flag => Assert.EndsWith(".", flag.Help, StringComparison.Ordinal));
}
