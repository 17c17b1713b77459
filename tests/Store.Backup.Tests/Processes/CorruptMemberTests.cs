using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Store.Backup.Members;
using Store.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests an agent that copies data from a member whose SST file has a corrupt block.</summary>
[Tier2]
public sealed class CorruptMemberTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_full_or_incremental_copy_fails_at_a_corrupt_block(long afterRevision)
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var member = cluster[0];
        member.Start("--scrub-interval=0s", "--memory-budget=256MiB");
        await member.WaitUntilReadyAsync(Cancellation);
        await FillAsync(member);
        CorruptLargestTable(member);

        using var client = new LocalMember(new MemberOptions(new Uri(member.ClientUrl)));
        var failure = await Assert.ThrowsAsync<BackupException>(async () =>
        {
            using var copy = await client.CopyAsync(
                new()
                {
                    AfterRevision = afterRevision,
                    Full = afterRevision == 0,
                    PrefersPairs = true,
                },
                Cancellation
            );
            await copy!.Content.CountAsync(Cancellation);
        });
        Assert.Equal(StatusCode.DataLoss, Assert.IsType<RpcException>(failure.InnerException).StatusCode);
    }

    /// <summary>
    /// Writes more data than fits in the member's in-memory buffer of recent events, and flushes the data to disk.
    /// </summary>
    static async Task FillAsync(MemberProcess member)
    {
        for (var i = 0; i < 40; i++)
        {
            var value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(150_000));
            await new KV.KVClient(member.Channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"k{i}"), Value = value },
                cancellationToken: Cancellation
            );
        }
        await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(new(), cancellationToken: Cancellation);
    }

    static void CorruptLargestTable(MemberProcess member)
    {
        var table = new DirectoryInfo(member.DataDirectory)
            .GetFiles("*.sst", SearchOption.AllDirectories)
            .MaxBy(file => file.Length)!;
        using var file = File.OpenHandle(table.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, new byte[16], table.Length / 4);
    }
}
