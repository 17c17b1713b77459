using Store.Protocol;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Storage.Data;
using Store.Storage.Files;
using Store.Storage.Snapshots;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

/// <content>
/// Simulates a crash at every file operation while a snapshot is installed and while data is
/// quarantined.
/// </content>
public sealed partial class DataDirectoryTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_starts_after_a_crash_at_any_file_operation_of_two_installations(bool logFirst)
    {
        using var leader = new Member(directory["leader"], One with { Member = new(0xa2) });
        using var member = Start();
        member.Append(1, 5, 1);
        member.Apply(5, 1);
        member.Engine.Flush();
        var before = 5UL;
        foreach (var index in new[] { 100UL, 200UL })
        {
            leader.Apply(index, 3);
            using var outgoing = leader.Data.Snapshots.Create(leader.Engine, Member.Describe);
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

    static async Task InstallAsync(Member member, List<ReadOnlyMemory<byte>> pieces, bool logFirst)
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
        using var member = new Member(path, One);
        Assert.Single(Directory.GetDirectories(Path.Combine(path, "member/state")));
        return member.Boot.Start.Applied.Value;
    }

    [Fact]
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
            if (Record.Exception(() => new Member(path, One).Dispose()) is { } failure)
            {
                Assert.Equal(ExitCode.DataCorrupt, Assert.IsType<StorageException>(failure).ExitCode);
                Quarantine(path);
            }
            using var member = new Member(path, One);
            Assert.Equal(new(new(1), NodeId.None, new(280), Recovering: true), member.Boot.Start.HardState);
            Assert.Equal(segments.Count, Segment.List(Path.Combine(path, "member/wal/quarantine")).Count);
        }

        static void Quarantine(string path)
        {
            using var data = DataDirectory.Open(path);
            Assert.Equal(CorruptPart.Log, data.Quarantine.FindCorruptPart(Member.Describe));
            data.Quarantine.MoveLog(Member.Describe, SmallSegments);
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

    [Theory]
    [InlineData("CURRENT")]
    [InlineData("MANIFEST-*")]
    public void A_state_with_truncated_or_missing_metadata_keeps_its_tables(string pattern)
    {
        using (var member = Start())
        {
            member.Append(1, 300, 1);
            member.Apply(300, 1);
            member.Engine.Flush();
            member.Storage.Log.Compact(new(300));
        }
        var engine = directory["m/member/state/engine-00000001"];
        var file = Directory.GetFiles(engine, pattern).Single();
        if (pattern == "CURRENT")
            File.Delete(file);
        else
            File.WriteAllBytes(file, File.ReadAllBytes(file)[..^20]);
        var files = Directory.GetFiles(engine);

        Assert.Equal(ExitCode.DataCorrupt, Assert.Throws<StorageException>(() => Start()).ExitCode);
        Assert.Equal(files, Directory.GetFiles(engine));
        using var data = DataDirectory.Open(directory["m"]);
        Assert.Equal(CorruptPart.State, data.Quarantine.FindCorruptPart(Member.Describe));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void The_identity_is_restored_from_a_copy(bool isMissing, bool isPeersFileCorrupt)
    {
        using (var member = Start())
            member.Data.SavePeers(new(1), []);
        var identity = directory["m/member/identity"];
        var original = File.ReadAllText(identity);
        if (isMissing)
            File.Delete(identity);
        else
            File.WriteAllText(identity, original.Replace("a1", "a3", StringComparison.Ordinal));
        if (isPeersFileCorrupt)
            File.WriteAllText(directory["m/member/peers"], "corrupt");

        using var restarted = Start();
        Assert.Contains("redundant copy", Assert.Single(restarted.Data.Notices), StringComparison.Ordinal);
        Assert.Equal(original, File.ReadAllText(identity));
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
}
