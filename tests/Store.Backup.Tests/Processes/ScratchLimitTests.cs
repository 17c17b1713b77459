using Google.Protobuf;
using Store.Backup.Scratch;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Verifies that a <c>scratchSize</c> that is too small causes only backups to fail.</summary>
[Tier2]
public sealed class ScratchLimitTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("scratch-test-");

    [Fact]
    public async Task An_agent_with_too_little_scratch_space_reports_the_failure_and_writes_nothing()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var (scratch, location) = (directory.CreateSubdirectory("scratch"), directory.CreateSubdirectory("backups"));
        var unrelatedFile = Path.Combine(scratch.FullName, "others.copy");
        await File.WriteAllTextAsync(unrelatedFile, "unrelated data", cancellationToken);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        for (var i = 0; i < 20; i++)
            await new KV.KVClient(cluster[0].Channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"key-{i}"), Value = value },
                cancellationToken: cancellationToken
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
                "the backup fails for lack of scratch space",
                status =>
                    status.TryGetProperty("lastFailure", out var failure)
                    && failure.GetProperty("failure").GetString() == "Full",
                cancellationToken
            );
            Assert.Contains(
                "spec.backup.scratchSize",
                status.GetProperty("lastFailure").GetProperty("message").GetString(),
                StringComparison.Ordinal
            );
            Assert.Equal([unrelatedFile], Directory.EnumerateFiles(scratch.FullName, "*", SearchOption.AllDirectories));
            Assert.True(small.IsRunning);
        }

        await using (
            var oneCopy = new AgentUnderTest(
                cluster[0].ClientUrl,
                location.FullName,
                scratch.FullName,
                "--scratch-limit=25000000"
            )
        )
        {
            await oneCopy.WaitAsync(
                "a full backup succeeds with space for one copy of the data",
                status => status.TryGetProperty("lastFull", out _),
                cancellationToken
            );
        }

        await using var enough = new AgentUnderTest(
            cluster[0].ClientUrl,
            location.FullName,
            scratch.FullName,
            "--scratch-limit=100000000",
            "--verification-interval=1s"
        );
        await enough.WaitAsync(
            "restore verification has completed",
            status => status.TryGetProperty("lastVerification", out _),
            cancellationToken
        );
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
