using System.Security.Cryptography;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.State.Tests;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>From a snapshot's file to a data directory that a member starts from.</summary>
public sealed class SnapshotRestoreTests : IDisposable
{
    static readonly DataOwner Identity = new(0xabc, new(8));

    readonly TemporaryFolder folder = new();

    string Snapshot => Path.Combine(folder.Path, "snapshot.db");

    string Target => Path.Combine(folder.Path, "data");

    [Fact]
    public void A_restored_directory_boots_with_the_new_members_and_the_old_keys()
    {
        Save(appendHash: true);
        var told = Restore(HashCheck.Required);
        Assert.Equal((new Revision(1_000_000_003), new Revision(3)), (told.Revision, told.SnapshotRevision));
        using var data = DataDirectory.Open(Target);
        Assert.Equal(Identity, data.Identity);
        var storage = data.OpenStorage(Identity, new(), new());
        using var engine = storage.Engine;
        using var log = storage.Log;
        var state = StateMachine.Open(engine, new());
        var boot = BootRule.Decide(storage.Content, state.Applied, state.AppliedTerm, state.Config, storage.Installed);
        Assert.Null(boot.Repair);
        Assert.Equal((new LogIndex(1), new LogIndex(1)), (boot.Start.Snapshot.Index, state.Applied));
        Assert.Equal([new NodeId(8)], state.Config.Voters);
        Assert.Equal(1, state.View.Range(new() { Key = ByteString.CopyFromUtf8("a") }).Count);
    }

    [Fact]
    public void A_directory_that_holds_something_is_left_alone()
    {
        Save(appendHash: true);
        Directory.CreateDirectory(Target);
        File.WriteAllText(Path.Combine(Target, "precious"), "x");
        Assert.Contains("is not empty (it holds precious)", Fail(HashCheck.Required), StringComparison.Ordinal);
        Assert.Equal("x", File.ReadAllText(Path.Combine(Target, "precious")));
    }

    /// <summary>A unit with --wal-dir keeps it, and etcd's log is still there.</summary>
    [Fact]
    public void The_log_goes_into_a_folder_that_etcd_had_and_leaves_its_files_alone()
    {
        var wal = Path.Combine(folder.Path, "wal");
        var old = new[] { "0000000000000001-00000000000027a4.wal", "0.tmp" }
            .Select(name => Path.Combine(wal, name))
            .ToList();
        Directory.CreateDirectory(wal);
        foreach (var file in old)
        {
            File.WriteAllText(file, "etcd's");
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.GroupRead);
        }
        Save(appendHash: false, [new("key", [new(new byte[3], new byte[3])]), new("meta", [])]);
        Assert.Throws<StorageException>(() => Restore(HashCheck.Skipped, wal));
        Assert.Equal(old.Order(), Directory.GetFiles(wal).Order());

        Save(appendHash: true);
        Restore(HashCheck.Required, wal);
        Assert.True(SnapshotRestore.IsDone(Target, wal, Identity));
        using (var data = DataDirectory.Open(Target, wal))
        {
            var storage = data.OpenStorage(Identity, new(), new());
            storage.Engine.Dispose();
            storage.Log.Dispose();
            Assert.Contains(data.Notices, notice => notice.Contains("files of etcd's log", StringComparison.Ordinal));
        }
        Assert.All(old, file => Assert.Equal("etcd's", File.ReadAllText(file)));
        Assert.All(old, file => Assert.True(File.GetUnixFileMode(file).HasFlag(UnixFileMode.GroupRead)));
    }

    [Fact]
    public void What_an_interrupted_restore_has_left_in_the_folder_of_the_log_is_removed()
    {
        var wal = Path.Combine(folder.Path, "wal");
        using (var data = DataDirectory.Open(Target, wal))
        {
            var storage = data.OpenStorage(Identity, new(), new());
            storage.Engine.Dispose();
            storage.Log.Dispose();
        }
        Assert.NotEmpty(Directory.GetFiles(wal));
        Assert.False(SnapshotRestore.IsDone(Target, wal, Identity));
        Assert.Empty(Directory.GetFiles(wal));
    }

    [Fact]
    public void A_start_with_another_folder_for_the_log_says_where_the_log_is()
    {
        Save(appendHash: true);
        Restore(HashCheck.Required);
        using var data = DataDirectory.Open(Target, Path.Combine(folder.Path, "wal"));
        var refusal = Assert.Throws<StorageException>(() => data.OpenStorage(Identity, new(), new()));
        Assert.Contains($"mv {Target}/member/wal/*.wal", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void What_was_begun_is_removed_when_the_snapshot_turns_out_bad()
    {
        Save(appendHash: false, [new("key", [new(new byte[3], new byte[3])]), new("meta", [])]);
        Assert.Contains("is no revision", Fail(HashCheck.Skipped), StringComparison.Ordinal);
        Assert.False(Directory.Exists(Target));
    }

    [Fact]
    public void A_missing_or_wrong_hash_is_refused_unless_it_is_not_to_be_looked_at()
    {
        Save(appendHash: false);
        Assert.Contains("the hash behind the snapshot is missing", Fail(HashCheck.Required), StringComparison.Ordinal);
        Save(appendHash: true);
        using (var stream = new FileStream(Snapshot, FileMode.Open))
        {
            stream.Position = stream.Length - 1;
            stream.WriteByte(0);
            stream.Position = stream.Length - 2;
            stream.WriteByte(0);
        }
        Assert.Contains("the sha256 at its end", Fail(HashCheck.Required), StringComparison.Ordinal);
        Assert.Contains("the sha256 at its end", Fail(HashCheck.IfThere), StringComparison.Ordinal);
        Restore(HashCheck.Skipped);
    }

    [Fact]
    public void A_bbolt_file_of_something_else_is_refused()
    {
        Save(appendHash: true, [new("photos", [])]);
        Assert.Contains(
            "no snapshot of etcd: it has no buckets 'key' and 'meta'",
            Fail(HashCheck.Required),
            StringComparison.Ordinal
        );
    }

    public void Dispose() => folder.Dispose();

    RestoredState Restore(HashCheck check, string? wal = null)
    {
        using var snapshot = SnapshotArchive.Open(Snapshot, check);
        return SnapshotRestore.Run(snapshot.Read, Target, wal, Identity, First(), RestoreOptions.Default);
    }

    string Fail(HashCheck check) => Assert.Throws<StorageException>(() => Restore(check)).Message;

    static PersistRequest First()
    {
        var context = new MemberChange
        {
            Member = new()
            {
                ID = 8,
                Name = "m",
                PeerURLs = { "http://x:1" },
            },
        };
        return new(
            0,
            new HardState(new(1), NodeId.None, new(1)),
            [
                new(
                    new(1),
                    new(1),
                    EntryKind.ConfigChange,
                    new ConfigChange(ConfigChangeKind.AddVoter, new(8), context.ToByteArray()).Encode()
                ),
            ],
            null
        );
    }

    void Save(bool appendHash)
    {
        var state = StateMachine.Open(new MemoryEngine(), new());
        foreach (var key in new[] { "a", "b" })
        {
            var command = new Command { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key) } };
            state.Apply([new(new(1), state.Applied.Next, EntryKind.Normal, command.ToByteArray())]);
        }
        using var view = state.View.Pin();
        Save(appendHash, EtcdBackend.Of(view));
    }

    void Save(bool appendHash, IReadOnlyList<BackendBucket> buckets)
    {
        using var content = new MemoryStream();
        using var layout = BoltImage.Measure(buckets, CancellationToken.None);
        foreach (var piece in BoltImage.Write(buckets, layout))
            content.Write(piece.Span);
        if (appendHash)
            content.Write(SHA256.HashData(content.ToArray()));
        File.WriteAllBytes(Snapshot, content.ToArray());
    }
}
