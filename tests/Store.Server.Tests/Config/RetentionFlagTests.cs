using Store.Backup.Commands;
using Testing.Model;
using Xunit;

namespace Store.Server.Tests;

/// <summary>RandomRetentionTests in Store.Backup.Tests shows what these values retain.</summary>
[AlsoInSoak(Shard.Backups)]
public sealed class RetentionFlagTests
{
    [Fact]
    public void A_retention_flag_changes_only_its_own_value()
    {
        var random = new Random(Seeds.One());
        for (var i = 0; i < 100; i++)
        {
            var flags = RetentionFlags.Choose(random);
            var parsed = AgentCommand.Create().Parse(["--location=/backups", .. flags.Arguments]);
            var (days, hourly, daily, weekly, minimum) = AgentCommand.ReadOptions(parsed).Retention;
            Assert.Equal(flags.Independent, new(days, hourly, daily, weekly, minimum));
        }
    }
}
