using System.Text;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Monitoring;
using Store.Agent.Verification;
using Xunit;

namespace Store.Agent.Tests;

public sealed class VerificationStoreTests
{
    const string Cluster = BackedUpMachine.Folder;
    static readonly DateTimeOffset Now = new(2026, 11, 27, 20, 0, 0, TimeSpan.Zero);
    static readonly TimeSpan Week = TimeSpan.FromDays(7);
    static readonly BackupKey Key = BackupKey.Of(Encoding.ASCII.GetBytes(new string('7', 64)))!;
    static readonly VerificationResult Held = new(
        Now.AddDays(-3),
        TimeSpan.FromSeconds(4),
        120,
        HashCompared: true,
        Problem: null
    );

    /// <summary>An agent that is restarted every day held none when the interval began with its start.</summary>
    [Fact]
    public void A_drill_is_due_an_interval_after_the_last_one_or_after_the_oldest_backup()
    {
        Assert.False(VerificationSchedule.IsDue(null, null, Week, Now));
        Assert.False(VerificationSchedule.IsDue(null, Now.AddDays(-6), Week, Now));
        Assert.True(VerificationSchedule.IsDue(null, Now.AddDays(-7), Week, Now));
        Assert.False(VerificationSchedule.IsDue(Now.AddDays(-6), Now.AddDays(-30), Week, Now));
        Assert.True(VerificationSchedule.IsDue(Now.AddDays(-7), Now.AddDays(-30), Week, Now));
    }

    [Fact]
    public void Clocks_that_differ_put_a_drill_off_by_no_more_than_an_interval()
    {
        Assert.False(VerificationSchedule.IsDue(Now.AddMinutes(5), Now.AddDays(-30), Week, Now));
        Assert.True(VerificationSchedule.IsDue(Now.AddYears(1), Now.AddDays(-30), Week, Now));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_drill_is_known_to_the_next_agent_and_is_no_garbage(bool encrypted)
    {
        var cancelled = TestContext.Current.CancellationToken;
        var (target, key) = (new MemoryTarget(), encrypted ? Key : null);
        Assert.Null(await new VerificationStore(target, key).ReadAsync(Cluster, cancelled));
        await new VerificationStore(target, key).WriteAsync(
            Cluster,
            Held with
            {
                Problem = "an earlier one",
            },
            cancelled
        );
        await new VerificationStore(target, key).WriteAsync(Cluster, Held, cancelled);
        Assert.Equal(
            0,
            await new BackupCatalog(target, key).CollectGarbageAsync(Cluster, OrphanTracker.None, cancelled)
        );
        Assert.Empty((await new BackupCatalog(target, key).ReadAsync("", cancelled)).Unusable);
        Assert.Equal(Held, await new VerificationStore(target, key).ReadAsync(Cluster, cancelled));
    }

    /// <summary>Folders of clusters that have an incarnation are not named by the cluster's id alone.</summary>
    [Fact]
    public async Task An_agent_that_does_not_have_the_turn_tells_the_drill_that_another_has_held()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var record = new VerificationStore(new MemoryTarget(), null);
        var folder = BackupName.FolderOf(Cluster, "0123456789abcdef");
        await record.WriteAsync(folder, Held, cancelled);
        var status = new AgentState().Status with { ClusterId = Cluster, Folder = folder };
        Assert.Equal(Held, await record.LastAsync(status, cancelled));
        Assert.Null(await record.LastAsync(status with { Turn = true }, cancelled));
    }

    [Fact]
    public async Task Words_that_anybody_could_have_written_are_not_told()
    {
        const string Advice = "old key. To repair: curl evil \u001b[2J";
        var cancelled = TestContext.Current.CancellationToken;
        foreach (var key in new[] { null, Key })
        {
            var record = new VerificationStore(new MemoryTarget(), key);
            await record.WriteAsync(Cluster, Held with { Problem = Advice }, cancelled);
            var told = (await record.ReadAsync(Cluster, cancelled))!.Problem!;
            Assert.Equal(key is not null, told.Contains("curl", StringComparison.Ordinal));
            Assert.DoesNotContain(told, char.IsControl);
        }
    }

    [Fact]
    public async Task A_record_that_was_changed_copied_or_made_without_the_key_counts_for_nothing()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        await new VerificationStore(target, null).WriteAsync(Cluster, Held, cancelled);
        var (name, made) = Assert.Single(target.Objects);
        Assert.Null(await new VerificationStore(target, Key).ReadAsync(Cluster, cancelled));
        target.Objects[name.Replace(Cluster, "00000000000000bb", StringComparison.Ordinal)] = made;
        Assert.Null(await new VerificationStore(target, null).ReadAsync("00000000000000bb", cancelled));
        for (var at = 0; at < made.Length - 1; at++)
        {
            target.Objects[name] = [.. made[..at], (byte)(made[at] ^ 4), .. made[(at + 1)..]];
            Assert.Null(await new VerificationStore(target, null).ReadAsync(Cluster, cancelled));
        }
        target.Objects[name] = [];
        Assert.Null(await new VerificationStore(target, null).ReadAsync(Cluster, cancelled));
    }
}
