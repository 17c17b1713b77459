using System.Security.Cryptography;
using System.Text;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests snapshots that have intact pages and a correct hash, but contain a row that neither etcd nor the store would
/// write.
/// </summary>
[Tier2]
public sealed class MalformedSnapshotTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("snapshot-").FullName;

    string Snapshot => Path.Combine(directory, "snapshot.db");

    [Theory]
    [InlineData("meta", "incarnations", "010203")]
    [InlineData("meta", "revisionTime\0\0\0\0\0\0\0\u0002", "01")]
    [InlineData("meta", "scheduledCompactRev", "00")]
    [InlineData("auth", "authEnabled", "0101")]
    [InlineData("lease", "\0\0\0\0\0\0\0\u0002", "10ffffffffffffffff7f")]
    public async Task Status_and_restore_report_the_malformed_row_and_write_no_files(
        string bucket,
        string key,
        string value
    )
    {
        Save(bucket, key, value);
        string[][] commands =
        [
            ["status"],
            ["restore", $"--data-dir={directory}/data", "--bump-revision=0"],
        ];
        foreach (var command in commands)
        {
            var (code, output, error) = await RunAsync(command);
            Assert.Equal((1, ""), (code, output));
            Assert.Matches($@"\Astore: .*cannot be restored: row '.+' of bucket '{bucket}' is malformed\n\z", error);
            Assert.Equal([Snapshot], Directory.GetFileSystemEntries(directory));
        }
    }

    /// <summary>`etcdctl compaction 0` succeeds on a store that was never compacted, and writes this row.</summary>
    [Fact]
    public async Task A_snapshot_that_was_compacted_to_revision_zero_is_restored()
    {
        Save("meta", "scheduledCompactRev", "00000000000000005f0000000000000000");
        var (code, _, error) = await RunAsync(["restore", $"--data-dir={directory}/data"]);
        Assert.Equal((0, ""), (code, error));
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    async Task<(int Code, string Output, string Error)> RunAsync(string[] command)
    {
        string[] arguments = ["snapshot", .. command, Snapshot];
        var token = TestContext.Current.CancellationToken;
        var (code, output, error) = await Commands.RunAsync(Binaries.Store, arguments, "", token);
        return (code, output, error);
    }

    void Save(string bucket, string key, string value)
    {
        BackendPair row = new(Encoding.ASCII.GetBytes(key), Convert.FromHexString(value));
        List<BackendBucket> buckets =
        [
            .. new[] { "auth", "key", "lease", "meta" }.Select(name => new BackendBucket(
                name,
                name == bucket ? [row] : []
            )),
        ];
        using var layout = BoltImage.Measure(buckets, CancellationToken.None);
        byte[] pages = [.. BoltImage.Write(buckets, layout).SelectMany(piece => piece.ToArray())];
        File.WriteAllBytes(Snapshot, [.. pages, .. SHA256.HashData(pages)]);
    }
}
