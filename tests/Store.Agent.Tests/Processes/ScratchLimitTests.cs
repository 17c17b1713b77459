using Google.Protobuf;
using LocalCluster;
using Store.Agent.Scratch;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>`scratchSize` is too small: only backups may fail.</summary>
public sealed class ScratchLimitTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("scratch-test-");

    [Fact]
    public async Task Scratch_is_too_small_for_a_full_backup_and_the_agent_says_so_and_writes_nothing()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var (scratch, location) = (folder.CreateSubdirectory("scratch"), folder.CreateSubdirectory("backups"));
        var others = Path.Combine(scratch.FullName, "others.copy");
        await File.WriteAllTextAsync(others, "not the agent's", cancelled);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancelled);
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        for (var i = 0; i < 20; i++)
            await new KV.KVClient(cluster[0].Channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"key-{i}"), Value = value },
                cancellationToken: cancelled
            );
        await using (
            var small = new AgentUnderTest(
                cluster[0].ClientUrl,
                location.FullName,
                scratch.FullName,
                "--scratch-limit=10000000"
            )
        )
        {
            var status = await small.WaitAsync(
                "the backup has failed for lack of space",
                status =>
                    status.TryGetProperty("lastFailure", out var failure)
                    && failure.GetProperty("failure").GetString() == "Full",
                cancelled
            );
            Assert.Contains(
                "spec.backup.scratchSize",
                status.GetProperty("lastFailure").GetProperty("message").GetString(),
                StringComparison.Ordinal
            );
            Assert.Equal([others], Directory.EnumerateFiles(scratch.FullName, "*", SearchOption.AllDirectories));
            Assert.True(small.IsRunning);
        }

        await using var enough = new AgentUnderTest(
            cluster[0].ClientUrl,
            location.FullName,
            scratch.FullName,
            "--scratch-limit=100000000",
            "--drill-interval=1s"
        );
        await enough.WaitAsync("a drill passed", status => status.TryGetProperty("lastDrill", out _), cancelled);
    }

    [Fact]
    public void What_is_given_back_can_be_taken_again()
    {
        var space = new ScratchSpace("/scratch", 100);
        var first = space.Take(60);
        Assert.Equal(BackupFailure.Full, Assert.Throws<BackupException>(() => space.Take(41)).Failure);
        using (space.Take(40))
            first.Dispose();
        first.Dispose();
        using var all = space.Take(100);
        Assert.Throws<BackupException>(() => space.Take(1));
    }

    public void Dispose() => folder.Delete(recursive: true);
}
