using System.Security.Cryptography;
using System.Text.Json;
using Google.Protobuf;
using Store.Backup.Scratch;
using Store.Protocol.Etcdserverpb;
using Store.Storage.Files;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests that an agent neither gets its member's pod evicted nor delays its termination.</summary>
[Tier2]
public sealed class AgentInPodTests : IDisposable
{
    const long Limit = 50 << 20;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-pod-test-");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_verification_that_could_exceed_the_storage_limit_does_not_start()
    {
        var status = await VerifyAsync(mebibytes: 30, disk: "1g");
        Assert.Contains(
            "raise spec.backup.resources.limits.ephemeral-storage",
            status.GetProperty("lastFailure").GetProperty("message").GetString(),
            StringComparison.Ordinal
        );
        Assert.Equal(1, status.GetProperty("fullBackups").GetInt32());
    }

    /// <summary>The disk is as large as the limit, so any attempt to use more fails.</summary>
    [Fact]
    public async Task A_verification_that_starts_stays_within_the_storage_limit()
    {
        var status = await VerifyAsync(mebibytes: 11, disk: $"{Limit}");
        Assert.False(status.TryGetProperty("lastFailure", out var failure), $"{failure}");
        Assert.False(status.GetProperty("lastVerification").TryGetProperty("problem", out var problem), $"{problem}");
    }

    [Theory]
    [InlineData(400, 250)]
    [InlineData(140, 40)]
    [InlineData(70, 20)]
    [InlineData(30, 30)]
    public void Scratch_space_ends_at_the_next_eviction_threshold_of_the_disk(long free, long usable) =>
        Assert.Equal(usable, EvictionLimits.UntilDiskPressure(new Volume("/", 1, 1000, free, 100, IsMemory: false)));

    [Fact]
    public void A_reservation_that_would_cause_disk_pressure_is_rejected_without_a_storage_limit()
    {
        var space = new ScratchSpace(directory.FullName) { Eviction = EvictionLimits.Parse("0") };
        space.Reserve(1).Dispose();
        var free = Volume.ForPath(directory.FullName).FreeBytes;
        var rejection = Assert.Throws<BackupException>(() => space.Reserve(free + (1L << 30)));
        Assert.Contains("may evict pods", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_agent_that_is_blocked_on_a_file_exits_after_SIGTERM()
    {
        var key = Path.Combine(directory.FullName, "key");
        Shell.Run("mkfifo", key).Succeeded();
        await using var agent = new AgentUnderTest(
            $"http://127.0.0.1:{Ports.Allocate()}",
            directory.CreateSubdirectory("backups").FullName,
            directory.FullName,
            $"--encryption-key-file={key}"
        );
        // Opening the pipe returns once the agent has opened it too. Its read then blocks.
        await using var writer = await Task.Run(
                () => new FileStream(key, FileMode.Open, FileAccess.Write, FileShare.ReadWrite),
                Cancellation
            )
            .WaitAsync(TimeSpan.FromMinutes(1), Cancellation);
        await agent.SignalAsync("TERM");
        await Wait.UntilAsync(() => !agent.IsRunning, TimeSpan.FromSeconds(30), "the agent has stopped");
    }

    /// <summary>Backs up random data, and returns the agent's status once its verification has ended.</summary>
    async Task<JsonElement> VerifyAsync(int mebibytes, string disk)
    {
        await using var member = await MemberProcess.StartSingleAsync();
        for (var i = 0; i < mebibytes; i++)
            await new KV.KVClient(member.Channel).PutAsync(
                new()
                {
                    Key = ByteString.CopyFromUtf8($"key-{i}"),
                    Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(1 << 20)),
                },
                cancellationToken: Cancellation
            );
        var scratch = directory.CreateSubdirectory("scratch").FullName;
        Shell.Run("mount", "-t", "tmpfs", "-o", $"size={disk}", "none", scratch).Succeeded();
        try
        {
            await using var agent = new AgentUnderTest(
                member.ClientUrl,
                directory.CreateSubdirectory("backups").FullName,
                scratch,
                ["--unencrypted", "--verification-interval=1h"],
                pod: null,
                storageLimit: $"{Limit}"
            );
            return await agent.WaitAsync(
                "the verification has ended",
                status =>
                    status.TryGetProperty("lastFailure", out _) || status.TryGetProperty("lastVerification", out _),
                Cancellation
            );
        }
        finally
        {
            Shell.Run("umount", "--lazy", scratch).Succeeded();
        }
    }
}
