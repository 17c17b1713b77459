using Google.Protobuf;
using Testing.Load;

namespace Chaos.Tests;

/// <summary>Reads and writes keys without leases. Each method is one step of a client.</summary>
static class KeyRequests
{
    /// <summary>More rows than the store returns without reserving memory, and several chunks of a stream.</summary>
    const int PageSize = 120;

    public static async Task WriteAsync(Client client)
    {
        var random = client.Random;
        await (
            random.Next(20) switch
            {
                < 6 => client.CallAsync(
                    new PutRequest(Client.NewPut(AnyRegister(random))) { PrevKv = random.OneIn(2) }
                ),
                < 8 => client.CallAsync(new DeleteRangeRequest { Key = AnyRegister(random), PrevKv = random.OneIn(2) }),
                < 13 => client.CallAsync(NewTransaction(random)),
                < 19 => CompareAndSwapAsync(client),
                _ => client.CallAsync(Client.NewPut(Keys.Volume["large"], valueBytes: random.Next(40_000))),
            }
        );
        await random.DelayAsync(0, 0.01 * client.Cluster.Hosts.Count);
    }

    public static async Task ReadAsync(Client client)
    {
        await ReadWithAnyMethodAsync(client, NewRead(client));
        await client.Random.DelayAsync(0, 0.015 * client.Cluster.Hosts.Count);
    }

    /// <summary>Sends only requests that need no quorum, so that it keeps observing an isolated member.</summary>
    public static async Task ReadLocallyAsync(Client client)
    {
        var read = new RangeRequest(NewRead(client)) { Serializable = true };
        if (client.User == Users.Root && client.Random.OneIn(3))
            await client.CallAsync(new StatusRequest());
        else
            await ReadWithAnyMethodAsync(client, read);
        await client.Random.DelayAsync(0, 0.02 * client.Cluster.Hosts.Count);
    }

    /// <summary>Writes more keys than one slice of a large command covers.</summary>
    public static async Task FillAsync(Client client, long lease = 0)
    {
        foreach (var batch in Enumerable.Range(0, 2_560).Chunk(128))
        {
            var puts = batch.Select(n => new RequestOp
            {
                RequestPut = Client.NewPut(Keys.Volume[$"{n}"], lease: lease),
            });
            await client.CallAsync(new TxnRequest { Success = { puts } }, TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>
    /// Writes a key through one member, and then asks another about it in each way that can bypass the log. The swap
    /// expects the new revision, so it fails on a member that responds without having the write.
    /// </summary>
    public static async Task ReadAfterWriteAsync(Client writer, Host other)
    {
        var timeout = TimeSpan.FromSeconds(1);
        var read = new RangeRequest { Key = AnyRegister(writer.Random) };
        // The attempts outlast an election, but another fault can leave the writer without a quorum.
        for (var attempt = 0; attempt < 4; attempt++)
        {
            var put = await writer.CallAsync(Client.NewPut(read.Key), timeout);
            if (put.Response is null)
                continue;
            var member = writer.Cluster.Connect(other, writer.User);
            await Task.WhenAll(
                member.CallAsync(read, timeout),
                member.CallAsync(read, timeout, isStreamed: writer.Cluster.Options.StreamsRanges),
                member.CallAsync(InTransaction(read, writer.Random), timeout),
                member.CallAsync(
                    ApiServerRequests.Update(read.Key, Client.NewPut(read.Key).Value, put.Revision),
                    timeout
                )
            );
            return;
        }
    }

    static ByteString AnyRegister(Random random) => Keys.Register(random.Next(Keys.RegisterCount));

    /// <summary>Range, RangeStream and Txn each decide on their own whether to wait for the leader.</summary>
    static Task<Call> ReadWithAnyMethodAsync(Client client, RangeRequest read) =>
        client.Random.Next(4) switch
        {
            0 when read.Revision == 0 => client.CallAsync(InTransaction(read, client.Random)),
            1 when client.Cluster.Options.StreamsRanges => client.CallAsync(read, isStreamed: true),
            _ => client.CallAsync(read),
        };

    static TxnRequest InTransaction(RangeRequest read, Random random) =>
        new()
        {
            Compare = { IsOftenWritten(random) },
            Success = { new RequestOp { RequestRange = read } },
            Failure = { new RequestOp { RequestRange = new(read) { KeysOnly = true } } },
        };

    static Compare IsOftenWritten(Random random) =>
        new()
        {
            Key = AnyRegister(random),
            Result = Compare.Types.CompareResult.Greater,
            Version = random.Next(10),
        };

    static RangeRequest NewRead(Client client)
    {
        var random = client.Random;
        var read = random.Next(30) switch
        {
            < 15 => new RangeRequest { Key = AnyRegister(random) },
            < 27 => new RangeRequest(Keys.Registers.Read()) { Limit = random.Next(Keys.RegisterCount) },
            27 => new RangeRequest(Keys.All.Read()) { Limit = PageSize },
            _ => new RangeRequest(Keys.All.Read()) { CountOnly = true },
        };
        if (random.OneIn(4))
            read.Revision = Math.Max(1, client.Revision - random.Next(2_000));
        return read;
    }

    /// <summary>Both branches write a unique value, so a transaction with an unknown outcome is recognizable.</summary>
    static TxnRequest NewTransaction(Random random)
    {
        var half = Keys.RegisterCount / 2;
        var upperHalf = new DeleteRangeRequest { Key = Keys.Register(half), RangeEnd = Keys.Registers.End };
        RequestOp Put(int first) => new() { RequestPut = Client.NewPut(Keys.Register(first + random.Next(half))) };
        return new()
        {
            Compare = { IsOftenWritten(random) },
            Success =
            {
                Put(0),
                new RequestOp { RequestDeleteRange = upperHalf },
            },
            Failure =
            {
                Put(0),
                Put(half),
                new RequestOp { RequestRange = Keys.Registers.Read() },
            },
        };
    }

    /// <summary>
    /// Creates, updates or deletes a key as Kubernetes does, and retries on any member if the outcome is unknown. Like
    /// kube-apiserver's cache, the read can be stale, and a member without a quorum then still receives the swap.
    /// </summary>
    static async Task CompareAndSwapAsync(Client client)
    {
        var read = new RangeRequest { Key = AnyRegister(client.Random), Serializable = client.Random.OneIn(2) };
        if (client.Random.OneIn(4))
            read.Revision = Math.Max(1, client.Revision - client.Random.Next(100));
        if ((await client.CallAsync(read)).Response is not RangeResponse cached)
            return;
        var value = Client.NewPut(read.Key).Value;
        var swap = cached.Kvs switch
        {
            [var known] when client.Random.OneIn(5) => ApiServerRequests.Delete(read.Key, known.ModRevision),
            [var known] => ApiServerRequests.Update(read.Key, value, known.ModRevision),
            _ => ApiServerRequests.Create(read.Key, value),
        };
        if ((await client.CallAsync(swap)).Outcome == Outcome.Unknown)
            await new Client(client.Cluster, client.User, client.Random).CallAsync(swap);
    }
}
