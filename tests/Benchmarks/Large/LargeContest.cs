using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using LocalCluster;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Three members with very many keys: how fast those are written, what they take in memory, whether puts are as fast as
/// with few, how soon a member answers after a restart, and what it costs to replace one. Keys come in random order, as
/// those of a Kubernetes do.
/// </summary>
sealed class LargeContest(Options options)
{
    const int Size = 3;
    const int FewKeys = 100_000;
    const int KeysInOneTransaction = 100;
    const string Quota = "68719476736";

    /// <summary>Three members of etcd take 5 GiB with a million keys, and with ten million more than a small machine
    /// has.</summary>
    const int EtcdKeysMax = 3_000_000;

    /// <summary>The multiplier of a permutation of 64-bit numbers.</summary>
    const ulong Scatter = 0x9E3779B97F4A7C15;

    /// <summary>Large and small cluster get so many turns: what disturbs the machine disturbs both.</summary>
    const int Turns = 4;

    static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(5);
    static readonly TimeSpan Ramp = TimeSpan.FromSeconds(0.5);
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var results = new List<LargeFigures>();
        foreach (var keys in options.Keys)
        foreach (var product in options.Targets.Where(product => product == Product.Store || keys <= EtcdKeysMax))
            results.Add(await MeasureAsync(product, keys, cancellationToken));
        return LargeFigures.Render(results);
    }

    async Task<LargeFigures> MeasureAsync(Product product, int keys, CancellationToken cancellationToken)
    {
        await using var cluster = await StartAsync(product, cancellationToken);
        var leader = await cluster.LeaderAsync(cancellationToken);
        var started = Stopwatch.GetTimestamp();
        await WriteAsync(leader, keys, cancellationToken);
        var figures = new LargeFigures(product, keys)
        {
            KeysASecond = keys / Stopwatch.GetElapsedTime(started).TotalSeconds,
        };
        await CompareWithFewAsync(leader, figures, cancellationToken);
        figures.ResidentBytes = cluster.Members.Max(member => member.ResidentBytes());

        var follower = cluster.Members.First(member => member != leader);
        follower.Kill();
        figures.AfterKill = await RestartAsync(follower, leader, cancellationToken);
        await follower.StopAsync(TimeSpan.FromMinutes(2));
        figures.AfterStop = await RestartAsync(follower, leader, cancellationToken);

        var before = Turns * TurnTime;
        figures.BeforeJoining = await PutAsync(leader, new(), "before", () => Task.Delay(before, cancellationToken));
        figures.WhileJoining = await PutAsync(leader, new(), "a follower is replaced", async () =>
        {
            await Membership.RemoveAsync(follower, leader, cancellationToken);
            var empty = await Membership.AddLearnerAsync(cluster, leader, cancellationToken);
            await Membership.CatchUpAsync(empty, leader, cancellationToken);
            await Membership.PromoteAsync(empty, leader, cancellationToken);
        });
        figures.ResidentAtEndBytes = cluster.Members.Where(m => m.IsRunning).Max(member => member.ResidentBytes());
        return figures;
    }

    Task<LoopbackCluster> StartAsync(Product product, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(options.Folder);
        string[] flags = ["--quota-backend-bytes", Quota];
        return LoopbackCluster.StartAsync(product, Size, cancellationToken, options.Folder, flags);
    }

    async Task CompareWithFewAsync(MemberProcess large, LargeFigures figures, CancellationToken cancellationToken)
    {
        await using var cluster = await StartAsync(large.Product, cancellationToken);
        var small = await cluster.LeaderAsync(cancellationToken);
        await WriteAsync(small, FewKeys, cancellationToken);
        (figures.AnyOfFew, figures.AnyOfAll) = await InTurnAsync(
            "any key",
            new(FewKeys, KeyOf),
            new(figures.Keys, KeyOf)
        );
        (figures.BusyOfFew, figures.BusyOfAll) = await InTurnAsync("busy keys", new(), new());

        async Task<(LoadResult Few, LoadResult All)> InTurnAsync(string what, PutWorkload ofFew, PutWorkload ofAll)
        {
            List<LoadResult> few = [],
                all = [];
            for (var turn = 0; turn < Turns; turn++)
            {
                few.Add(await PutAsync(small, ofFew, $"{what} of few", () => Task.Delay(TurnTime, cancellationToken)));
                all.Add(await PutAsync(large, ofAll, $"{what} of all", () => Task.Delay(TurnTime, cancellationToken)));
            }
            return (Sum(few), Sum(all));
        }
    }

    static LoadResult Sum(List<LoadResult> turns) =>
        new(turns.Sum(t => t.Answered), turns.Sum(t => t.Failed), new(turns.Sum(t => t.Elapsed.Ticks)), new())
        {
            LongestPause = turns.Max(turn => turn.LongestPause),
        };

    /// <summary>As many as the members take, 64 at a time, for as long as the act lasts.</summary>
    static async Task<LoadResult> PutAsync(MemberProcess leader, PutWorkload puts, string what, Func<Task> act)
    {
        using var loop = new LoadLoop([new(IPAddress.Loopback, leader.ClientPort)], puts, 8, 8);
        var acting = Task.CompletedTask;
        var result = await Task.Factory.StartNew(
            () => loop.RunWhile(Ramp, _ => !acting.IsCompleted, () => acting = Task.Run(act), () => { }),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        await acting;
        Contest.Say(
            $"{leader.Product}, {what} ({result.Elapsed.TotalSeconds:F0} s): {result.PerSecond:N0} puts a second,"
                + $" {result.Failed} failed, {result.LongestPause.TotalMilliseconds:F0} ms without an answer"
        );
        return result;
    }

    /// <summary>Until a linearizable read through the member is answered.</summary>
    static async Task<TimeSpan> RestartAsync(MemberProcess member, MemberProcess leader, CancellationToken stop)
    {
        var started = Stopwatch.GetTimestamp();
        member.Start();
        while (!await AnswersAsync(member, stop))
            await Task.Delay(Interval, stop);
        var took = Stopwatch.GetElapsedTime(started);
        Contest.Say($"{member.Product}, a restart: {took.TotalSeconds:F1} s");
        await Membership.CatchUpAsync(member, leader, stop);
        return took;
    }

    /// <summary>By a new channel: one that was refused waits for seconds before it tries again.</summary>
    static async Task<bool> AnswersAsync(MemberProcess member, CancellationToken stop)
    {
        using var channel = member.NewChannel();
        try
        {
            var request = new RangeRequest { Key = ByteString.CopyFrom(KeyOf(1)) };
            return (await new KV.KVClient(channel).RangeAsync(request, cancellationToken: stop)).Count == 1;
        }
        catch (RpcException) when (member.IsRunning && !stop.IsCancellationRequested)
        {
            return false;
        }
    }

    static Task WriteAsync(MemberProcess member, int keys, CancellationToken cancellationToken) =>
        Filling.WriteAsync(member, (0, keys), KeysInOneTransaction, KeyOf, Keys.ValueBytes, cancellationToken);

    static byte[] KeyOf(int number) =>
        Encoding.ASCII.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"/registry/pods/namespace-{(ulong)number * Scatter >> 54:D4}/workload-{(ulong)number * Scatter:x16}"
            )
        );
}
