using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Node;
using Store.Node.Bootstrap;
using Store.Raft.Hosting;
using Store.State.EtcdFormat;
using Store.Storage.Import;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>A cluster that is restored with its original flags keeps its original cluster and member IDs.</summary>
public sealed class RestoredClusterTests
{
    /// <summary>
    /// The member that was not restored has a later term and a longer log. If it were accepted, it would win the
    /// election and overwrite the restored data.
    /// </summary>
    [Fact]
    public async Task A_member_that_was_not_restored_is_rejected_by_the_restored_members()
    {
        var log = new CapturingLogger();
        await using var cluster = await StartAsync(3, logger: log);
        var leader = await cluster.LeaderAsync();
        await PutAsync(leader, "restored", "v");
        await Wait.UntilAsync(
            () => cluster.Running.All(node => node.Loop.View.Cluster.Incarnation != 0),
            description: "all members have the incarnation"
        );
        var snapshot = Save(leader);
        for (var i = 0; i < 10; i++)
            await PutAsync(leader, $"later {i}", "v");
        foreach (var i in new[] { 0, 1, 2 })
            await cluster.StopAsync(i);

        foreach (var i in new[] { 0, 1 })
            Restore(snapshot, Options(i));
        await cluster.StartAsync(2, Options(2));
        await cluster.StartAsync(0, Options(0));
        await Wait.UntilAsync(() => log.Any("the peer still has data"), description: "member 0 logs the rejection");
        await Wait.UntilAsync(() => log.Any("this member still has data"), description: "member 2 logs the rejection");
        await cluster.StartAsync(1, Options(1));
        await Wait.UntilAsync(() => IsLeader(0) || IsLeader(1), description: "a restored member is the leader");
        Assert.Equal([1, 1], new[] { 0, 1 }.Select(i => Count(cluster[i])));

        ServerOptions Options(int i) => cluster.Options(i, [0, 1, 2]);
        bool IsLeader(int i) => cluster[i].Loop.Status.Role == RaftRole.Leader;
    }

    static Dictionary<string, List<BackendPair>> Save(StoreNode node)
    {
        using var view = node.Loop.View.Pin();
        return EtcdBackend
            .Buckets(view)
            .ToDictionary(
                bucket => bucket.Name,
                bucket =>
                    bucket.Pairs.Select(pair => new BackendPair(pair.Key.ToArray(), pair.Value.ToArray())).ToList(),
                StringComparer.Ordinal
            );
    }

    static void Restore(Dictionary<string, List<BackendPair>> snapshot, ServerOptions options)
    {
        Directory.Delete(options.DataDirectory, recursive: true);
        var (clusterId, self, members) = InitialMembership.FromOptions(options);
        SnapshotRestore.Run(
            bucket => snapshot.GetValueOrDefault(bucket, []),
            options.DataDirectory,
            null,
            new(clusterId, self),
            InitialMembership.Entries(members),
            new(BumpRevision: 0, MarkCompacted: false)
        );
    }

    internal sealed class CapturingLogger : ILogger
    {
        readonly ConcurrentQueue<string> lines = new();

        public bool Any(string text) => Count(text) > 0;

        public int Count(string text) => lines.Count(line => line.Contains(text, StringComparison.Ordinal));

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => lines.Enqueue(string.Join(' ', (IReadOnlyList<KeyValuePair<string, object?>>)state!));
    }
}
