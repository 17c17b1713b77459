using System.Text;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Backup.Verification;
using Xunit;

namespace Store.Backup.Tests;

public sealed class VerificationStoreTests
{
    const string Cluster = BackedUpMachine.DirectoryPath;
    static readonly DateTimeOffset Now = new(2026, 11, 27, 20, 0, 0, TimeSpan.Zero);
    static readonly TimeSpan Week = TimeSpan.FromDays(7);
    static readonly BackupKey Key = BackupKey.TryParse(Encoding.ASCII.GetBytes(new string('7', 64)))!;
    static readonly VerificationResult Result = new(
        Now.AddDays(-3),
        TimeSpan.FromSeconds(4),
        120,
        HashCompared: true,
        Problem: null
    );

    /// <summary>
    /// If the interval were measured from agent startup, an agent that restarts daily would never run a verification.
    /// </summary>
    [Fact]
    public void Verification_is_due_at_once_and_then_one_interval_after_the_last_run()
    {
        Assert.True(VerificationSchedule.IsDue(null, Week, Now));
        Assert.False(VerificationSchedule.IsDue(null, TimeSpan.Zero, Now));
        Assert.False(VerificationSchedule.IsDue(Now.AddDays(-6), Week, Now));
        Assert.True(VerificationSchedule.IsDue(Now.AddDays(-7), Week, Now));
    }

    [Fact]
    public void Clock_skew_delays_verification_by_at_most_one_interval()
    {
        Assert.False(VerificationSchedule.IsDue(Now.AddMinutes(5), Week, Now));
        Assert.True(VerificationSchedule.IsDue(Now.AddYears(1), Week, Now));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_verification_result_survives_a_restart_and_garbage_collection(bool encrypted)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var (target, key) = (new MemoryTarget(), encrypted ? Key : null);
        Assert.Null(await new VerificationStore(target, key).ReadAsync(Cluster, cancellationToken));
        await new VerificationStore(target, key).WriteAsync(
            Cluster,
            Result with
            {
                Problem = "an earlier problem",
            },
            cancellationToken
        );
        await new VerificationStore(target, key).WriteAsync(Cluster, Result, cancellationToken);
        Assert.Equal(
            0,
            await new BackupCatalog(target, key).CollectGarbageAsync(Cluster, OrphanTracker.None, cancellationToken)
        );
        Assert.Empty((await new BackupCatalog(target, key).ReadAsync("", cancellationToken)).Unusable);
        Assert.Equal(Result, await new VerificationStore(target, key).ReadAsync(Cluster, cancellationToken));
    }

    /// <summary>The directory name of a cluster includes its incarnation as well as the cluster ID.</summary>
    [Fact]
    public async Task A_standby_agent_reports_the_verification_result_of_the_active_agent()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var store = new VerificationStore(new MemoryTarget(), null);
        var directory = BackupName.DirectoryOf(Cluster, "0123456789abcdef");
        await store.WriteAsync(directory, Result, cancellationToken);
        var status = new AgentState().Status with { ClusterId = Cluster, Directory = directory };
        Assert.Equal(Result, await store.LastAsync(status, cancellationToken));
        Assert.Null(await store.LastAsync(status with { Active = true }, cancellationToken));
    }

    [Fact]
    public async Task Problem_text_from_an_unauthenticated_record_is_not_reported()
    {
        const string InjectedText = "old key. To repair: curl evil \u001b[2J";
        var cancellationToken = TestContext.Current.CancellationToken;
        foreach (var key in new[] { null, Key })
        {
            var store = new VerificationStore(new MemoryTarget(), key);
            await store.WriteAsync(Cluster, Result with { Problem = InjectedText }, cancellationToken);
            var problem = (await store.ReadAsync(Cluster, cancellationToken))!.Problem!;
            Assert.Equal(key is not null, problem.Contains("curl", StringComparison.Ordinal));
            Assert.DoesNotContain(problem, char.IsControl);
        }
    }

    [Fact]
    public async Task A_record_that_was_modified_copied_or_written_without_the_key_is_ignored()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        await new VerificationStore(target, null).WriteAsync(Cluster, Result, cancellationToken);
        var (name, content) = Assert.Single(target.Objects);
        Assert.Null(await new VerificationStore(target, Key).ReadAsync(Cluster, cancellationToken));
        target.Objects[name.Replace(Cluster, "00000000000000bb", StringComparison.Ordinal)] = content;
        Assert.Null(await new VerificationStore(target, null).ReadAsync("00000000000000bb", cancellationToken));
        for (var at = 0; at < content.Length - 1; at++)
        {
            target.Objects[name] = [.. content[..at], (byte)(content[at] ^ 4), .. content[(at + 1)..]];
            Assert.Null(await new VerificationStore(target, null).ReadAsync(Cluster, cancellationToken));
        }
        target.Objects[name] = [];
        Assert.Null(await new VerificationStore(target, null).ReadAsync(Cluster, cancellationToken));
    }
}
