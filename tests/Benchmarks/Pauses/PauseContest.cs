using System.Diagnostics;
using LocalCluster;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// How long nobody can write while three members do what every cluster has to do now and then: compact, defragment,
/// save a snapshot, lose members and get new ones.
/// </summary>
sealed class PauseContest(Options options)
{
    const int Size = 3;
    const int VersionsOfKey = 4;
    const int KeysInOneTransaction = 10;

    /// <summary>Bounds etcd's database, which it maps into memory.</summary>
    const string Quota = "4294967296";

    /// <summary>Entries of the log that etcd keeps in memory, and from which a new member gets a snapshot.</summary>
    const string LogEntries = "10000";

    /// <summary>Stands for the disk of another machine.</summary>
    const string InMemory = "/dev/shm";

    const string LeaderKilled = "the leader is killed";

    static readonly TimeSpan Goal = TimeSpan.FromMilliseconds(50);
    static readonly TimeSpan GoalWithoutLeader = TimeSpan.FromSeconds(1);
    static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    /// <summary>What an act leads to, such as an election, shows within this time.</summary>
    static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(3);

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var table = new SideBySide("while", "ms without an answered write", "slowest put");
        foreach (var product in options.Targets)
            await MeasureAsync(product, table, cancellationToken);
        return table.Render();
    }

    async Task MeasureAsync(Product product, SideBySide table, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(options.Folder);
        await using var cluster = await LoopbackCluster.StartAsync(
            product,
            Size,
            cancellationToken,
            options.Folder,
            ["--quota-backend-bytes", Quota, "--snapshot-count", LogEntries]
        );
        var keys = options.Revisions / VersionsOfKey;
        await Filling.WriteAsync(
            await cluster.LeaderAsync(cancellationToken),
            (0, options.Revisions),
            KeysInOneTransaction,
            n => Keys.Make("old", n % keys),
            Keys.ValueBytes,
            cancellationToken
        );
        await using var writers = new Writers(cluster.Members);
        await writers.AllAnsweredAsync(cancellationToken);

        await DuringAsync("nothing else happens", _ => Task.Delay(Rest, cancellationToken));
        await DuringAsync($"{options.Revisions - keys:N0} old revisions are compacted", leader =>
            CompactAsync(leader, cancellationToken)
        );
        await DuringAsync("all members are defragmented, one by one", _ => DefragmentAsync(cluster, cancellationToken));
        await DuringAsync("the leader's snapshot is saved elsewhere", leader => SaveAsync(leader, InMemory));
        await DuringAsync("it is saved to the members' disk", leader => SaveAsync(leader, leader.Folder));
        var lost = cluster[0];
        await DuringAsync("a follower is killed", leader =>
        {
            lost = cluster.Members.First(member => member != leader);
            lost.Kill();
            return Task.CompletedTask;
        });
        await DuringAsync("it comes back", leader =>
        {
            lost.Start();
            return Membership.CatchUpAsync(lost, leader, cancellationToken);
        });
        await DuringAsync("an empty follower installs a snapshot", leader =>
            JoinAsync(cluster, leader, cancellationToken)
        );
        await DuringAsync(LeaderKilled, leader =>
        {
            leader.Kill();
            return Task.CompletedTask;
        });

        async Task DuringAsync(string what, Func<MemberProcess, Task> act)
        {
            var leader = await cluster.LeaderAsync(cancellationToken);
            writers.Take();
            var started = Stopwatch.GetTimestamp();
            await act(leader);
            var took = Stopwatch.GetElapsedTime(started);
            await Task.Delay(Aftermath, cancellationToken);
            await writers.AllAnsweredAsync(cancellationToken);
            var pause = writers.Take();
            table.Add(
                product,
                what,
                what == LeaderKilled ? GoalWithoutLeader : Goal,
                pause.WithoutAnswer,
                pause.SlowestPut
            );
            Contest.Say(
                $"{product}, {what} ({took.TotalSeconds:F1} s): {pause.WithoutAnswer.TotalMilliseconds:F0} ms without "
                    + $"an answered write, slowest put {pause.SlowestPut.TotalMilliseconds:F0} ms"
            );
        }
    }

    static async Task CompactAsync(MemberProcess leader, CancellationToken cancellationToken)
    {
        var revision = (await leader.StatusAsync(cancellationToken)).Header.Revision;
        await new KV.KVClient(leader.Channel).CompactAsync(
            new() { Revision = revision, Physical = true },
            cancellationToken: cancellationToken
        );
    }

    static async Task DefragmentAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        foreach (var member in cluster.Members)
            await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(
                new(),
                cancellationToken: cancellationToken
            );
    }

    /// <summary>By another process, as people do it: the garbage of so many bytes would hold up the writers in
    /// here.</summary>
    static async Task SaveAsync(MemberProcess leader, string folder)
    {
        var file = Path.Combine(folder, $"snapshot-{Environment.ProcessId}.db");
        var saved = await Shell.RunAsync(
            Binaries.Etcdctl,
            ["--endpoints", leader.ClientUrl, "snapshot", "save", file],
            null,
            TimeSpan.FromMinutes(5)
        );
        if (folder == InMemory)
            File.Delete(file);
        saved.Succeeded();
    }

    /// <summary>As a learner, so that the votes stay as they are. It ends when it has all the leader had.</summary>
    static async Task JoinAsync(LoopbackCluster cluster, MemberProcess leader, CancellationToken cancellationToken)
    {
        var joined = await Membership.AddLearnerAsync(cluster, leader, cancellationToken);
        await Membership.CatchUpAsync(joined, leader, cancellationToken);
        joined.Kill();
    }
}
