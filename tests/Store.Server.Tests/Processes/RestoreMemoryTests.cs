using System.Security.Cryptography;
using Google.Protobuf;
using Store.Protocol.Mvccpb;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;
using Xunit;

namespace Store.Server.Tests;

[Soak(Shard.Memory)]
public sealed class RestoreMemoryTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>A chain of backups contains every key that a tenant has deleted since the full backup.</summary>
    [Fact]
    public async Task Deleted_keys_need_no_memory_in_a_restore_or_at_the_first_start()
    {
        await using var member = await MemberProcess.StartSingleAsync("--memory-budget=256MiB");
        await member.StopAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        var snapshot = Path.Combine(member.DirectoryPath, "snapshot.db");
        Save(snapshot, Enumerable.Range(1, 52_000).SelectMany(PutAndDelete));
        string[] restore =
        [
            "snapshot",
            "restore",
            snapshot,
            $"--data-dir={member.DataDirectory}",
            $"--name={member.Name}",
            $"--initial-cluster={member.Name}={member.PeerUrl}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
        ];
        Dictionary<string, string> limit = new() { ["DOTNET_GCHeapHardLimit"] = $"{192 << 20:X}" };

        (
            await Shell.RunAsync(Binaries.Store, restore, limit, TimeSpan.FromMinutes(2), cancellationToken: Token)
        ).Succeeded();
        member.Start();

        await member.WaitUntilReadyAsync(Token);
    }

    static BackendPair[] PutAndDelete(int number)
    {
        var key = ByteString.CopyFromUtf8($"{number:D5}".PadRight(3_900));
        var put = new KeyValue
        {
            Key = key,
            CreateRevision = 2 * number,
            ModRevision = 2 * number,
            Version = 1,
        };
        return
        [
            new(RowKey(2 * number, isTombstone: false), put.ToByteArray()),
            new(RowKey(2 * number + 1, isTombstone: true), new KeyValue { Key = key }.ToByteArray()),
        ];
    }

    static byte[] RowKey(long revision, bool isTombstone) =>
        [.. Convert.FromHexString($"{revision:x16}"), (byte)'_', .. new byte[8], .. isTombstone ? "t"u8 : []];

    static void Save(string path, IEnumerable<BackendPair> rows)
    {
        BackendBucket[] buckets = [new("key", rows), new("meta", [])];
        using var layout = BoltImage.Measure(buckets, Token);
        using var file = File.Create(path);
        foreach (var piece in BoltImage.Write(buckets, layout))
            file.Write(piece.Span);
        file.Position = 0;
        file.Write(SHA256.HashData(file));
    }
}
