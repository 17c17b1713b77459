using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;

namespace Benchmarks;

/// <summary>
/// Measures how long writes to other keys stall on three members while one request changes many keys. Each measurement
/// lasts until a watcher of those keys has received all their events.
/// </summary>
sealed class LargeCommandBenchmark(Options options)
{
    const int Size = 3;
    const int KeysPerTransaction = 100;
    const string Family = "large";

    static readonly ByteString First = ByteString.CopyFromUtf8($"/registry/{Family}/");
    static readonly ByteString End = ByteString.CopyFromUtf8($"/registry/{Family}0");
    static readonly TimeSpan Goal = TimeSpan.FromMilliseconds(100);
    static readonly TimeSpan WarmUpDuration = TimeSpan.FromSeconds(1);

    readonly ComparisonTable table = PauseBenchmark.NewTable();

    int Count => options.LargeCommandKeys;

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        foreach (var product in options.Targets)
        {
            await using var target = new Target(Contender.Of(product), Size, options);
            await target.StartAsync(cancellationToken);
            await MeasureAsync(target, new(cancellationToken: cancellationToken));
        }
        return table.Render();
    }

    async Task MeasureAsync(Target target, CallOptions call)
    {
        var channel = target.Leader.Channel;
        await WriteAsync(target, lease: 0, call.CancellationToken);
        var revision = (await target.Leader.StatusAsync(call.CancellationToken)).Header.Revision;
        await DuringAsync($"{Count:N0} keys deleted by one request", async () =>
            await new KV.KVClient(channel).DeleteRangeAsync(new() { Key = First, RangeEnd = End }, call)
        );
        if (target.Contender.Product == Product.Store)
            await DuringAsync($"{Count:N0} keys restored", () => RestoreAsync(channel, revision, call));
        var leases = new Lease.LeaseClient(channel);
        var lease = (await leases.LeaseGrantAsync(new() { TTL = 3600 }, call)).ID;
        await WriteAsync(target, lease, call.CancellationToken);
        await DuringAsync($"lease with {Count:N0} keys revoked", async () =>
            await leases.LeaseRevokeAsync(new() { ID = lease }, call)
        );

        async Task DuringAsync(string scenario, Func<Task> act)
        {
            using var watcher = new EventCounter(target, First, End);
            await using var writers = new Writers(target.Cluster.Members);
            await writers.WaitForAllClientsAsync(call.CancellationToken);
            await Task.Delay(WarmUpDuration, call.CancellationToken);
            var pause = await writers.MeasureAsync(
                $"{target.Contender}, {scenario}",
                () => watcher.ReceiveDuringAsync(act, Count, call.CancellationToken),
                call.CancellationToken
            );
            table.Add(target.Contender.Product, scenario, Goal, pause.WithoutResponse, pause.SlowestPut);
        }
    }

    Task WriteAsync(Target target, long lease, CancellationToken cancellationToken) =>
        DataLoader.WriteAsync(
            target.Leader,
            (0, Count),
            KeysPerTransaction,
            number => Keys.Create(Family, number),
            Keys.ValueBytes,
            cancellationToken,
            lease
        );

    static async Task RestoreAsync(ChannelBase channel, long revision, CallOptions call)
    {
        var request = new RestoreRequest
        {
            Key = First,
            RangeEnd = End,
            To = new() { Revision = revision },
            Raw = true,
        };
        using var restore = new HistoryService.HistoryServiceClient(channel).Restore(request, call);
        await restore.ResponseStream.ReadAllAsync(call.CancellationToken).LastAsync(call.CancellationToken);
    }
}
