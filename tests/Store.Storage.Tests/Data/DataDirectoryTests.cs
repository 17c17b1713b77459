using System.Buffers.Binary;
using System.Text;
using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Snapshots;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

public sealed partial class DataDirectoryTests : IDisposable
{
    static readonly DataOwner One = new(0xc1, new(0xa1));
    static readonly MembershipConfig Config = MembershipConfig.Of(new NodeId(0xa1), new NodeId(0xa2));

    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    /// <summary>
    /// Opens a member's storage as the server does. The state machine stores only the applied index and term.
    /// </summary>
    sealed class Member : IDisposable
    {
        internal DataDirectory Data { get; }
        internal OpenedStorage Storage { get; }
        internal RocksEngine Engine { get; set; }
        internal BootDecision Boot { get; }

        internal Member(string path, DataOwner identity)
        {
            Data = DataDirectory.Open(path);
            try
            {
                Storage = Data.OpenStorage(identity, SmallSegments, new(), Describe);
            }
            catch
            {
                Data.Dispose();
                throw;
            }
            Engine = Storage.Engine;
            try
            {
                if (Data.Identity is null)
                {
                    Storage.Log.Persist([new(0, null, [], new(LogIndex.Zero, Term.Zero, Config))]);
                    Data.Initialize(identity);
                }
                var (applied, term) = Applied(Engine);
                Boot = BootRule.Decide(Storage.Content, applied, term, Config, Storage.Installed);
                if (Boot.Repair is { } repair)
                    Storage.Log.Persist([repair]);
            }
            catch
            {
                Dispose();
                throw;
            }
        }

        internal void Append(ulong from, ulong to, ulong term)
        {
            for (var i = from; i <= to; i++)
                Storage.Log.Append(Entry(i, term, $"entry {i}"));
        }

        internal void Apply(ulong index, ulong term)
        {
            var batch = new EngineBatch();
            var row = new byte[16];
            BinaryPrimitives.WriteUInt64BigEndian(row, index);
            BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(8), term);
            batch.Put(Table.Meta, "applied"u8.ToArray(), row);
            batch.Put(Table.Revisions, Encoding.UTF8.GetBytes($"{index:d8}"), new byte[5000]);
            Engine.Write(batch);
        }

        internal static (LogIndex Index, Term Term) Applied(IKeyValueEngine engine) =>
            engine.Get(Table.Meta, "applied"u8) is { } row
                ? (
                    new(BinaryPrimitives.ReadUInt64BigEndian(row)),
                    new(BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(8)))
                )
                : default;

        internal static SnapshotMetadata Describe(IKeyValueEngine engine)
        {
            var (index, term) = Applied(engine);
            return new(index, term, Config);
        }

        public void Dispose()
        {
            Engine.Dispose();
            Storage.Log.Dispose();
            Data.Dispose();
        }
    }

    Member Start(string name = "m", DataOwner? identity = null) => new(directory[name], identity ?? One);

    /// <summary>
    /// Simulates a crash by copying the data directory in its current state, and returns the path of the copy.
    /// </summary>
    string CopyAsCrashed(string name)
    {
        var killed = directory[$"killed-{Guid.NewGuid():n}"];
        TemporaryDirectory.Copy(directory[name], killed);
        File.SetUnixFileMode(killed, Disk.OwnerOnly);
        return killed;
    }

    static string AssertRejected(Action start)
    {
        var message = Assert.Throws<StorageException>(start).Message;
        Assert.DoesNotContain('\n', message);
        return message;
    }

    [Fact]
    public void A_new_data_directory_is_initialized_and_can_be_reopened()
    {
        using (var member = Start())
        {
            Assert.Equal(One, member.Data.Identity);
            Assert.Empty(member.Data.Notices);
            Assert.Equal(Disk.OwnerOnly, File.GetUnixFileMode(directory["m"]));
        }
        using var restarted = Start();
        Assert.Equal(Config, restarted.Boot.Start.Snapshot.Config);
        Assert.Equal(LogIndex.Zero, restarted.Boot.Start.Snapshot.Index);
    }

    [Fact]
    public void A_second_process_is_rejected_with_a_one_line_error()
    {
        using var member = Start();
        var rejection = Assert.Throws<StorageException>(() => Start());
        Assert.Equal(Protocol.ExitCode.DataLocked, rejection.ExitCode);
        Assert.DoesNotContain('\n', rejection.Message);
    }

    [Fact]
    public void The_data_directory_of_another_member_is_rejected()
    {
        Start().Dispose();
        var rejection = AssertRejected(() => Start(identity: One with { ClusterId = 0xc2 }));
        Assert.Matches("member a1 of cluster c1.*member a1 of cluster c2", rejection);
    }

    [Fact]
    public void An_etcd_data_directory_is_rejected()
    {
        Directory.CreateDirectory(directory["m/member/snap"]);
        File.WriteAllText(directory["m/member/snap/db"], "");
        Assert.Contains("etcd data directory", AssertRejected(() => Start()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_in_place_of_the_member_directory_is_rejected()
    {
        Directory.CreateDirectory(directory["m"]);
        File.WriteAllText(directory["m/member"], "");
        Assert.Equal(ExitCode.DataIncompatible, Assert.Throws<StorageException>(() => Start()).ExitCode);
    }

    [Fact]
    public void Unexpected_files_are_rejected_inside_the_member_directory_and_ignored_outside_it()
    {
        Start().Dispose();
        File.WriteAllText(directory["m/snapshot.db"], "");
        Directory.CreateDirectory(directory["m/previous-1/member/snap"]);
        using (var member = Start())
            Assert.Empty(member.Data.Notices);
        File.SetUnixFileMode(directory["m"], Disk.OwnerOnly | UnixFileMode.GroupRead);
        using (var member = Start())
            Assert.Single(member.Data.Notices);
        File.WriteAllText(directory["m/member/notes.txt"], "");
        Assert.Contains("notes.txt: unexpected file", AssertRejected(() => Start()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_flipped_bit_in_the_current_state_pointer_is_rejected()
    {
        const string file = "member/state/current";
        Start().Dispose();
        var original = File.ReadAllBytes(directory[$"m/{file}"]);
        for (var at = 0; at < original.Length; at++)
        {
            var damaged = (byte[])original.Clone();
            damaged[at] ^= 1;
            File.WriteAllBytes(directory[$"m/{file}"], damaged);
            Assert.Contains(file, AssertRejected(() => Start()), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("member/identity", "identity: the file is missing")]
    [InlineData("member/wal", "WAL is missing")]
    [InlineData("member/state/current", "current: the file is missing")]
    public void A_missing_file_is_reported_by_name(string file, string expected)
    {
        using (var member = Start())
            member.Append(1, 3, 1);
        if (Directory.Exists(directory[$"m/{file}"]))
            Directory.Delete(directory[$"m/{file}"], true);
        else
            File.Delete(directory[$"m/{file}"]);
        Assert.Contains(expected, AssertRejected(() => Start()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_newer_format_is_rejected_with_both_format_versions()
    {
        Start().Dispose();
        ChecksummedText.Write(directory["m/member/identity"], ("format", "2"), ("cluster", "c1"), ("member", "a1"));
        Assert.Matches("format 2.*format 1", AssertRejected(() => Start()));
    }

    [Fact]
    public void A_state_that_is_behind_the_log_catches_up_by_replaying_the_log()
    {
        using var member = Start();
        member.Append(1, 10, 1);
        for (ulong i = 1; i <= 6; i++)
            member.Apply(i, 1);
        member.Engine.Flush();
        for (ulong i = 7; i <= 10; i++)
            member.Apply(i, 1);
        using var after = new Member(CopyAsCrashed("m"), One);
        Assert.Equal(new LogIndex(6), after.Boot.Start.Applied);
        Assert.Equal(new LogIndex(10), after.Boot.Start.Entries[^1].Index);
        Assert.Null(after.Boot.Repair);
    }

    [Fact]
    public void A_log_that_has_lost_its_last_entries_is_rejected()
    {
        using (var member = Start())
        {
            member.Append(1, 10, 1);
            member.Apply(10, 1);
            var wal = Segment.PathOf(directory["m/member/wal"], 1);
            var bytes = File.ReadAllBytes(wal);
            bytes.AsSpan(Frame.Sector * 8).Clear();
            File.WriteAllBytes(wal, bytes);
        }
        Assert.Contains("WAL has lost entries", AssertRejected(() => Start()), StringComparison.Ordinal);
    }

    [Fact]
    public void A_state_that_has_lost_entries_compacted_from_the_log_is_rejected()
    {
        using (var member = Start())
        {
            member.Append(1, 300, 1);
            member.Apply(300, 1);
            member.Engine.Flush();
            member.Storage.Log.Compact(new(300));
        }
        Directory.Delete(directory["m/member/state/engine-00000001"], recursive: true);
        Assert.Contains("entries in between are lost", AssertRejected(() => Start()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(500UL)]
    [InlineData(10UL)]
    public async Task A_snapshot_install_survives_a_crash_after_each_step_in_either_order(ulong snapshotIndex)
    {
        using var leader = new Member(directory["leader"], One with { Member = new(0xa2) });
        leader.Apply(snapshotIndex, 3);
        using var outgoing = leader.Data.Snapshots.Create(leader.Engine, Member.Describe);
        Assert.Equal(new LogIndex(snapshotIndex), outgoing.Metadata.Index);

        var cancellationToken = TestContext.Current.CancellationToken;
        foreach (var logFirst in new[] { true, false })
        {
            var name = $"m-{logFirst}";
            using var member = Start(name);
            member.Append(1, 20, 1);
            member.Apply(5, 1);
            member.Engine.Flush();
            var sender = new SnapshotSender(long.MaxValue);
            var pieces = sender.Round(outgoing).Concat(Enumerable.Repeat(sender, 1).Select(finished => finished.End()));
            var received = await member.Data.Snapshots.ReceiveAsync(pieces.ToAsyncEnumerable(), cancellationToken);
            Assert.Equal(outgoing.Metadata, received.Metadata);
            AssertBoots(name, applied: 5, end: 20, engines: 1);

            if (logFirst)
                member.Storage.Log.Persist([new(9, CreateHardState(3, 0, snapshotIndex), [], received.Metadata)]);
            else
                Install();
            AssertBoots(name, applied: snapshotIndex, end: snapshotIndex, engines: 1);

            if (logFirst)
                Install();
            else
                member.Storage.Log.Persist([new(9, CreateHardState(3, 0, snapshotIndex), [], received.Metadata)]);
            AssertBoots(name, applied: snapshotIndex, end: snapshotIndex, engines: 1);
            Assert.Single(Directory.GetDirectories(directory[$"{name}/member/state"]));

            void Install()
            {
                var replaced = member.Engine;
                member.Engine = member.Data.Snapshots.Install(received, new());
                replaced.Discard();
            }
        }
    }

    void AssertBoots(string name, ulong applied, ulong end, int engines)
    {
        var killed = CopyAsCrashed(name);
        for (var start = 0; start < 2; start++)
        {
            using var after = new Member(killed, One);
            Assert.Equal(new LogIndex(applied), after.Boot.Start.Applied);
            var last = after.Boot.Start.Entries is [.., var entry] ? entry.Index : after.Boot.Start.Snapshot.Index;
            Assert.Equal(new LogIndex(end), last);
            Assert.Equal(engines, Directory.GetDirectories(Path.Combine(killed, "member/state")).Length);
            if (applied == end)
                Assert.True(after.Boot.Start.HardState.Term >= new Term(3));
        }
    }
}
