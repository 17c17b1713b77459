using Store.Protocol;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Storage.Data;
using Store.Storage.Files;
using Store.Storage.Snapshots;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.StoredMember;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

/// <summary>
/// Starts members from the files that a crash leaves, including a crash at every file operation while a snapshot is
/// installed and while data is quarantined.
/// </summary>
public sealed class DataDirectoryCrashTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    StoredMember Start(string name = "m") => new(directory[name], One);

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
        using var after = new StoredMember(CopyAsCrashed("m"), One);
        Assert.Equal(new LogIndex(6), after.Boot.Start.Applied);
        Assert.Equal(new LogIndex(10), after.Boot.Start.Entries[^1].Index);
        Assert.Null(after.Boot.Repair);
    }

    [Theory]
    [InlineData(500UL)]
    [InlineData(10UL)]
    public async Task A_snapshot_install_survives_a_crash_after_each_step_in_either_order(ulong snapshotIndex)
    {
        using var leader = new StoredMember(directory["leader"], One with { Member = new(0xa2) });
        leader.Apply(snapshotIndex, 3);
        using var outgoing = leader.Data.Snapshots.Create(leader.Engine, Describe);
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
            using var after = new StoredMember(killed, One);
            Assert.Equal(new LogIndex(applied), after.Boot.Start.Applied);
            var last = after.Boot.Start.Entries is [.., var entry] ? entry.Index : after.Boot.Start.Snapshot.Index;
            Assert.Equal(new LogIndex(end), last);
            Assert.Equal(engines, Directory.GetDirectories(Path.Combine(killed, "member/state")).Length);
            if (applied == end)
                Assert.True(after.Boot.Start.HardState.Term >= new Term(3));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Tier2]
    public async Task A_member_starts_after_a_crash_at_any_file_operation_of_two_installations(bool logFirst)
    {
        using var leader = new StoredMember(directory["leader"], One with { Member = new(0xa2) });
        using var member = Start();
        member.Append(1, 5, 1);
        member.Apply(5, 1);
        member.Engine.Flush();
        var before = 5UL;
        foreach (var index in new[] { 100UL, 200UL })
        {
            leader.Apply(index, 3);
            using var outgoing = leader.Data.Snapshots.Create(leader.Engine, Describe);
            var sender = new SnapshotSender(long.MaxValue);
            List<ReadOnlyMemory<byte>> pieces =
            [
                .. sender.Round(outgoing).Select(piece => piece.ToArray()),
                sender.End(),
            ];

            var crashes = await CrashesDuringAsync(() => InstallAsync(member, pieces, logFirst));
            var applied = crashes.Select(AppliedAfterStart).ToList();
            Assert.Equal([before, index], applied.Distinct());
            Assert.Equal(applied.Order(), applied);

            // Modify the installed state so that it no longer matches the file list of the received snapshot.
            before = index + 1;
            member.Append(before, before, 3);
            member.Apply(before, 3);
            member.Engine.Compact();
        }
    }

    static async Task InstallAsync(StoredMember member, List<ReadOnlyMemory<byte>> pieces, bool logFirst)
    {
        var received = await member.Data.Snapshots.ReceiveAsync(pieces.ToAsyncEnumerable(), CancellationToken.None);
        PersistRequest restart = new(9, CreateHardState(3, 0, received.Metadata.Index.Value), [], received.Metadata);
        if (logFirst)
            member.Storage.Log.Persist([restart]);
        var replaced = member.Engine;
        member.Engine = member.Data.Snapshots.Install(received, new());
        // The server does not enforce an order for these steps, so the log may be written after the old state is
        // partially deleted.
        replaced.Dispose();
        var old = Directory
            .GetDirectories(Path.GetDirectoryName(received.DirectoryPath)!)
            .Single(d => d != received.DirectoryPath);
        foreach (var file in Directory.GetFiles(old).OrderBy(file => Path.GetFileName(file) == SnapshotManifest.Name))
            Disk.Try(file, "cannot be deleted", () => File.Delete(file));
        StateDirectories.Remove(old);
        if (!logFirst)
            member.Storage.Log.Persist([restart]);
    }

    static ulong AppliedAfterStart(string path)
    {
        using var member = new StoredMember(path, One);
        Assert.Single(Directory.GetDirectories(Path.Combine(path, "member/state")));
        return member.Boot.Start.Applied.Value;
    }

    [Fact]
    [Tier2]
    public async Task A_crash_at_any_file_operation_of_a_quarantine_never_hides_the_loss_of_the_log()
    {
        using (var member = Start())
        {
            member.Append(1, 300, 1);
            member.Apply(280, 1);
        }
        var segments = Segment.List(directory["m/member/wal"]);
        Assert.True(segments.Count > 1);
        File.WriteAllBytes(segments[^1].Path, [1, 2, 3]);

        var crashes = await CrashesDuringAsync(() => Task.Run(() => Quarantine(directory["m"])));
        foreach (var path in crashes)
        {
            if (Record.Exception(() => new StoredMember(path, One).Dispose()) is { } failure)
            {
                Assert.Equal(ExitCode.DataCorrupt, Assert.IsType<StorageException>(failure).ExitCode);
                Quarantine(path);
            }
            using var member = new StoredMember(path, One);
            Assert.Equal(new(new(1), NodeId.None, new(280), Recovering: true), member.Boot.Start.HardState);
            Assert.Equal(segments.Count, Segment.List(Path.Combine(path, "member/wal/quarantine")).Count);
        }

        static void Quarantine(string path)
        {
            using var data = DataDirectory.Open(path);
            Assert.Equal(CorruptPart.Log, data.Quarantine.FindCorruptPart(Describe));
            data.Quarantine.MoveLog(Describe, SmallSegments);
        }
    }

    [Fact]
    public void A_log_that_lost_its_restart_record_is_not_mistaken_for_an_interrupted_installation()
    {
        var log = new WalContent(CreateHardState(1, 0, 0), new(LogIndex.Zero, Term.Zero, Config), [], null);
        var installed = new InstalledSnapshot(new(100), new(3));
        Assert.NotNull(BootRule.Decide(log, new(100), new(3), Config, installed).Repair);
        Assert.Throws<StorageException>(() => BootRule.Decide(log, new(101), new(3), Config, installed));
    }

    /// <summary>
    /// Runs <paramref name="work"/> and returns a copy of the data directory "m" for each distinct intermediate state.
    /// </summary>
    async Task<List<string>> CrashesDuringAsync(Func<Task> work)
    {
        var (crashes, last) = (new List<string>(), "");
        Disk.BeforeOperation.Value = Crash;
        await work();
        Disk.BeforeOperation.Value = null;
        crashes.Add(CopyAsCrashed("m"));
        return crashes;

        void Crash()
        {
            var files = new DirectoryInfo(directory["m"]).GetFiles("*", SearchOption.AllDirectories);
            var now = string.Join(' ', files.Select(file => (file.FullName, file.LastWriteTimeUtc.Ticks)));
            lock (crashes)
            {
                if (now != last)
                    crashes.Add(CopyAsCrashed("m"));
                last = now;
            }
        }
    }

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
}
