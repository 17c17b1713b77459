using System.Security.Cryptography;
using Google.Protobuf;
using Store.Backup.Scratch;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Verifies that too little scratch space causes only the restore verification to fail.</summary>
[Tier2]
public sealed class ScratchLimitTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("scratch-test-");

    /// <summary>The disk has room for the data, but not for everything that the storage engine writes.</summary>
    [Theory]
    [InlineData("1g", "--scratch-limit=10000000", "spec.backup.scratchSize")]
    [InlineData("20m", "--scratch-limit=1000000000", "is free")]
    [InlineData("31m", "--scratch-limit=1000000000", "--scratch-dir")]
    public async Task A_verification_without_room_fails_clearly_and_backups_continue(
        string disk,
        string limit,
        string advice
    )
    {
        var token = TestContext.Current.CancellationToken;
        var (scratch, location) = (directory.CreateSubdirectory("scratch"), directory.CreateSubdirectory("backups"));
        await using var member = await MemberProcess.StartSingleAsync();
        for (var i = 0; i < 30; i++)
            await new KV.KVClient(member.Channel).PutAsync(
                new()
                {
                    Key = ByteString.CopyFromUtf8($"key-{i}"),
                    Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(1 << 20)),
                },
                cancellationToken: token
            );
        Shell.Run("mount", "-t", "tmpfs", "-o", $"size={disk}", "none", scratch.FullName).Succeeded();
        try
        {
            var unrelatedFile = Path.Combine(scratch.FullName, "others.copy");
            await File.WriteAllTextAsync(unrelatedFile, "unrelated data", token);
            await using var agent = new AgentUnderTest(
                member.ClientUrl,
                location.FullName,
                scratch.FullName,
                limit,
                "--verification-interval=1h"
            );
            var status = await agent.WaitAsync(
                "the verification has ended",
                status =>
                    status.TryGetProperty("lastFailure", out _) || status.TryGetProperty("lastVerification", out _),
                token
            );
            var failure = status.GetProperty("lastFailure");
            Assert.Equal("Full", failure.GetProperty("failure").GetString());
            Assert.Contains(advice, failure.GetProperty("message").GetString(), StringComparison.Ordinal);
            Assert.Equal([unrelatedFile], Directory.EnumerateFiles(scratch.FullName, "*", SearchOption.AllDirectories));

            Assert.Equal(
                202,
                await agent.PostAsync($"/full?after={status.GetProperty("lastFull").GetProperty("id")}", null, token)
            );
            await agent.WaitAsync(
                "another full backup exists",
                status => status.GetProperty("fullBackups").GetInt32() == 2,
                token
            );
            await agent.SignalAsync("TERM");
            await Wait.UntilAsync(() => !agent.IsRunning, TimeSpan.FromSeconds(30), "the agent has stopped");
        }
        finally
        {
            Shell.Run("umount", "--lazy", scratch.FullName).Succeeded();
        }
    }

    [Fact]
    public void Released_scratch_space_can_be_reserved_again()
    {
        var space = new ScratchSpace("/scratch", 100);
        var first = space.Reserve(60);
        Assert.Equal(BackupFailure.Full, Assert.Throws<BackupException>(() => space.Reserve(41)).Failure);
        using (space.Reserve(40))
            first.Dispose();
        first.Dispose();
        using var all = space.Reserve(100);
        Assert.Throws<BackupException>(() => space.Reserve(1));
    }

    public void Dispose() => directory.Delete(recursive: true);
}
