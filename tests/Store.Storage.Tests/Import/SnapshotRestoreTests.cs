using Google.Protobuf;
using Store.Raft;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Import;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>Tests restoring a snapshot file to a data directory that a member can start from.</summary>
public sealed class SnapshotRestoreTests : IDisposable
{
    static readonly DataOwner Identity = new(0xabc, new(8));

    readonly TemporaryDirectory directory = new();

    string Snapshot => Path.Combine(directory.Path, "snapshot.db");

    string Target => Path.Combine(directory.Path, "data");

    [Fact]
    public void A_restored_directory_starts_with_the_new_members_and_the_original_keys()
    {
        SampleSnapshot.Save(Snapshot, appendHash: true);
        var restored = Restore(HashCheck.Required);
        Assert.Equal((new Revision(1_000_000_003), new Revision(3)), (restored.Revision, restored.SnapshotRevision));
        using var data = DataDirectory.Open(Target);
        Assert.Equal(Identity, data.Identity);
        var storage = data.OpenStorage(Identity, new(), new());
        using var engine = storage.Engine;
        using var log = storage.Log;
        var state = StateMachine.Open(engine, new());
        var boot = BootRule.Decide(storage.Content, state.Applied, state.AppliedTerm, state.Config, storage.Installed);
        Assert.Null(boot.Repair);
        Assert.Equal((new LogIndex(1), new LogIndex(1)), (boot.Start.Snapshot.Index, state.Applied));
        Assert.Equal((restored.Revision, 0), (state.View.SavedIndexRevision, state.View.RowsIndexed));
        Assert.Equal([new NodeId(8)], state.Config.Voters);
        Assert.Equal(1, state.View.Range(new() { Key = ByteString.CopyFromUtf8("a") }).Count);
    }

    [Fact]
    public void A_data_directory_that_is_not_empty_is_rejected_and_left_unchanged()
    {
        SampleSnapshot.Save(Snapshot, appendHash: true);
        Directory.CreateDirectory(Target);
        File.WriteAllText(Path.Combine(Target, "precious"), "x");
        Assert.Matches("not empty.*precious", Fail(HashCheck.Required));
        Assert.Equal("x", File.ReadAllText(Path.Combine(Target, "precious")));
    }

    /// <summary>After a migration, a systemd unit keeps its --wal-dir, which still contains etcd's WAL files.</summary>
    [Fact]
    public void A_restore_can_reuse_the_WAL_directory_of_etcd_and_leaves_its_files_unchanged()
    {
        var wal = Path.Combine(directory.Path, "wal");
        var old = new[] { "0000000000000001-00000000000027a4.wal", "0.tmp" }
            .Select(name => Path.Combine(wal, name))
            .ToList();
        Directory.CreateDirectory(wal);
        foreach (var file in old)
        {
            File.WriteAllText(file, "etcd's");
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.GroupRead);
        }
        SampleSnapshot.Save(
            Snapshot,
            appendHash: false,
            [new("key", [new(new byte[3], new byte[3])]), new("meta", [])]
        );
        Assert.Throws<StorageException>(() => Restore(HashCheck.Skipped, wal));
        Assert.Equal(old.Order(), Directory.GetFiles(wal).Order());

        SampleSnapshot.Save(Snapshot, appendHash: true);
        Restore(HashCheck.Required, wal);
        Assert.True(SnapshotRestore.IsRestored(Target, wal, Identity));
        using (var data = DataDirectory.Open(Target, wal))
        {
            var storage = data.OpenStorage(Identity, new(), new());
            storage.Engine.Dispose();
            storage.Log.Dispose();
            Assert.Contains(data.Notices, notice => notice.Contains("etcd WAL files", StringComparison.Ordinal));
        }
        Assert.All(old, file => Assert.Equal("etcd's", File.ReadAllText(file)));
        Assert.All(old, file => Assert.True(File.GetUnixFileMode(file).HasFlag(UnixFileMode.GroupRead)));
    }

    [Fact]
    public void WAL_files_left_by_an_interrupted_restore_are_removed()
    {
        var wal = Path.Combine(directory.Path, "wal");
        using (var data = DataDirectory.Open(Target, wal))
        {
            var storage = data.OpenStorage(Identity, new(), new());
            storage.Engine.Dispose();
            storage.Log.Dispose();
        }
        Assert.NotEmpty(Directory.GetFiles(wal));
        Assert.False(SnapshotRestore.IsRestored(Target, wal, Identity));
        Assert.Empty(Directory.GetFiles(wal));
    }

    [Fact]
    public void Starting_with_a_different_WAL_directory_reports_where_the_WAL_is()
    {
        SampleSnapshot.Save(Snapshot, appendHash: true);
        Restore(HashCheck.Required);
        using var data = DataDirectory.Open(Target, Path.Combine(directory.Path, "wal"));
        var rejection = Assert.Throws<StorageException>(() => data.OpenStorage(Identity, new(), new()));
        Assert.Contains($"mv {Target}/member/wal/*.wal", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_partial_restore_is_removed_if_the_snapshot_is_invalid()
    {
        SampleSnapshot.Save(
            Snapshot,
            appendHash: false,
            [new("key", [new(new byte[3], new byte[3])]), new("meta", [])]
        );
        Assert.Contains("revision key", Fail(HashCheck.Skipped), StringComparison.Ordinal);
        Assert.False(Directory.Exists(Target));
    }

    [Fact]
    public void A_missing_or_incorrect_hash_is_rejected_unless_the_check_is_skipped()
    {
        SampleSnapshot.Save(Snapshot, appendHash: false);
        Assert.Contains("--skip-hash-check", Fail(HashCheck.Required), StringComparison.Ordinal);
        SampleSnapshot.Save(Snapshot, appendHash: true);
        using (var stream = new FileStream(Snapshot, FileMode.Open))
        {
            stream.Position = stream.Length - 1;
            stream.WriteByte(0);
            stream.Position = stream.Length - 2;
            stream.WriteByte(0);
        }
        Assert.Contains("sha256", Fail(HashCheck.Required), StringComparison.Ordinal);
        Assert.Contains("sha256", Fail(HashCheck.IfPresent), StringComparison.Ordinal);
        Restore(HashCheck.Skipped);
    }

    [Fact]
    public void A_bbolt_file_that_is_not_an_etcd_snapshot_is_rejected()
    {
        SampleSnapshot.Save(Snapshot, appendHash: true, [new("photos", [])]);
        Assert.Contains("'key' and 'meta'", Fail(HashCheck.Required), StringComparison.Ordinal);
    }

    [Fact]
    public void Restored_files_have_checksums_and_survive_a_repair()
    {
        var state = Path.Combine(directory.Path, "state");
        using (var engine = RocksEngine.Open(state, new() { MemtableBytes = 1 << 20 }))
        {
            StateRestore.Run(name => name == "key" ? Rows(6_000) : [], RestoreOptions.Default, engine);
            engine.Flush();
            Assert.All(engine.Files().Where(file => file.IsTable), file => Assert.NotNull(file.Crc));
        }
        File.Delete(Directory.GetFiles(state, "MANIFEST-*").Single());
        RocksEngine.Repair(state);
        using var repaired = RocksEngine.Open(state, new());
        Assert.Equal(6_000, repaired.Scan(Table.Revisions, default, to: null).Count());
    }

    [Fact]
    public void An_error_of_the_source_propagates_unchanged_and_leaves_nothing()
    {
        var failure = new IOException("the download failed");
        var rows = Rows(6_000).Select((pair, i) => i < 5_000 ? pair : throw failure);
        Assert.Same(failure, Assert.Throws<IOException>(() => Restore(rows, RestoreOptions.Default)));
        Assert.False(Directory.Exists(Target));
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(long.MaxValue)]
    public void A_rejected_restore_reports_its_whole_size_and_leaves_nothing(long maxIndexBytes)
    {
        Directory.CreateDirectory(Target);
        var options = RestoreOptions.Default with
        {
            MaxIndexBytes = maxIndexBytes,
            RequireRoom = size => throw new InvalidOperationException($"{size}"),
        };
        Assert.Equal(
            $"{StateSize.Of(name => name == "key" ? Rows(100) : [], markCompacted: true, maxIndexBytes)}",
            Assert.Throws<InvalidOperationException>(() => Restore(Rows(100), options)).Message
        );
        Assert.Empty(Directory.GetFileSystemEntries(Target));
    }

    static IEnumerable<BackendPair> Rows(int count) =>
        Enumerable
            .Range(2, count)
            .Select(revision => new BackendPair(
                (byte[])[.. new byte[6], (byte)(revision >> 8), (byte)revision, (byte)'_', .. new byte[8]],
                new Protocol.Mvccpb.KeyValue
                {
                    Key = ByteString.CopyFromUtf8($"key-{revision}"),
                    ModRevision = revision,
                    Value = ByteString.CopyFrom(new byte[1 << 10]),
                }.ToByteArray()
            ));

    RestoredState Restore(IEnumerable<BackendPair> rows, RestoreOptions options) =>
        SnapshotRestore.Run(
            name => name == "key" ? rows : [],
            Target,
            walDirectory: null,
            Identity,
            SampleSnapshot.BootstrapRequest(),
            options
        );

    public void Dispose() => directory.Dispose();

    RestoredState Restore(HashCheck check, string? wal = null)
    {
        using var snapshot = SnapshotArchive.Open(Snapshot, check);
        return SnapshotRestore.Run(
            snapshot.Read,
            Target,
            wal,
            Identity,
            SampleSnapshot.BootstrapRequest(),
            RestoreOptions.Default
        );
    }

    string Fail(HashCheck check) => Assert.Throws<StorageException>(() => Restore(check)).Message;
}
