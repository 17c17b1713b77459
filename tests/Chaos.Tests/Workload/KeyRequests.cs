using Google.Protobuf;

namespace Chaos.Tests;

/// <summary>Reads and writes keys without leases. Each method is one step of a client.</summary>
static class KeyRequests
{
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
        await client.CallAsync(NewRead(client));
        await client.Random.DelayAsync(0, 0.015 * client.Cluster.Hosts.Count);
    }

    /// <summary>Sends only requests that need no quorum, so that it keeps observing an isolated member.</summary>
    public static async Task ReadLocallyAsync(Client client)
    {
        var read = new RangeRequest(NewRead(client)) { Serializable = true };
        await client.CallAsync(client.User == Users.Root && client.Random.OneIn(3) ? new StatusRequest() : read);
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

    static ByteString AnyRegister(Random random) => Keys.Register(random.Next(Keys.RegisterCount));

    static RangeRequest NewRead(Client client)
    {
        var random = client.Random;
        var read = random.Next(10) switch
        {
            < 5 => new RangeRequest { Key = AnyRegister(random) },
            < 9 => new RangeRequest(Keys.Registers.Read()) { Limit = random.Next(Keys.RegisterCount) },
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
        var isOftenWritten = new Compare
        {
            Key = AnyRegister(random),
            Result = Compare.Types.CompareResult.Greater,
            Version = random.Next(10),
        };
        RequestOp Put(int first) => new() { RequestPut = Client.NewPut(Keys.Register(first + random.Next(half))) };
        return new()
        {
            Compare = { isOftenWritten },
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

    /// <summary>Updates a key as Kubernetes does, and retries on any member if the outcome is unknown.</summary>
    static async Task CompareAndSwapAsync(Client client)
    {
        var read = new RangeRequest { Key = AnyRegister(client.Random) };
        if ((await client.CallAsync(read)).Response is not RangeResponse current)
            return;
        var isUnchanged = new Compare
        {
            Key = read.Key,
            Target = Compare.Types.CompareTarget.Mod,
            ModRevision = current.Kvs.SingleOrDefault()?.ModRevision ?? 0,
        };
        var swap = new TxnRequest
        {
            Compare = { isUnchanged },
            Success = { new RequestOp { RequestPut = Client.NewPut(read.Key) } },
            Failure = { new RequestOp { RequestRange = read } },
        };
        if ((await client.CallAsync(swap)).Outcome == Outcome.Unknown)
            await new Client(client.Cluster, client.User, client.Random).CallAsync(swap);
    }
}
